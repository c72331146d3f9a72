"""The story's table of contents: the steps with pcs, and then the README's commands."""

from paceline.lab.demo.constraints import play_constraints
from paceline.lab.demo.forming import play_membership, play_setup, play_verify
from paceline.lab.demo.machines import play_auth, play_machines
from paceline.lab.demo.readme import play_init, play_pulled_plug, play_service
from paceline.lab.demo.remote import play_remote
from paceline.lab.demo.services import (
    play_address,
    play_apache,
    play_defaults,
    play_location,
    play_order,
    play_stop,
)
from paceline.lab.demo.troubles import (
    play_broken_apache,
    play_fencing,
    play_power_cut,
    play_shared_disk,
)

CHAPTERS = (
    play_machines,
    play_auth,
    play_setup,
    play_membership,
    play_verify,
    play_address,
    play_stop,
    play_defaults,
    play_apache,
    play_order,
    play_location,
    play_constraints,
    play_broken_apache,
    play_shared_disk,
    play_power_cut,
    play_fencing,
    play_remote,
)
README_CHAPTERS = (play_init, play_service, play_pulled_plug)
"""They need fresh nodes with BMCs."""
