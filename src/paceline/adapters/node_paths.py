"""Where a node keeps what belongs to the cluster. Folders come from the environment, for labs."""

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

STATE_DIR_DEFAULT = "/var/lib/paceline"
RUNTIME_DIR_DEFAULT = "/run/paceline"
COROSYNC_DIR_DEFAULT = "/etc/corosync"
BOOTH_DIR_DEFAULT = "/etc/booth"
SBD_CONFIG_DEBIAN = "/etc/default/sbd"
SBD_CONFIG_ELSEWHERE = "/etc/sysconfig/sbd"
CIB_NAME = "cib.xml"
OLDER_FOLDER = "cib.older"
SUPERSEDED_FOLDER = "cib.superseded"
HISTORY_FOLDER = "history"
STARTED_FOLDER = "started"
"""In the runtime folder: this node's activation records, a file for each resource."""
PAUSED_FILE = "paused"
"""In the runtime folder, while the daemon starts no agents for an upgrade: see `daemon.upgrade`."""
PAUSE_WAIT_SECONDS_MAX = 60
"""How long the daemon waits for running agents before it gives such a pause up."""
EXIT_RESTART = 75
"""The exit status of a daemon that wants systemd to start the next one (EX_TEMPFAIL)."""


@dataclass(frozen=True, slots=True, kw_only=True)
class NodePaths:
    """The folders of a node: our state, our sockets, Corosync's and booth's configuration.

    `sbd_config` is a file: what sbd's unit reads its settings from.
    """

    state: Path
    runtime: Path
    corosync: Path
    uidgid: Path
    booth: Path
    sbd_config: Path
    pcsd_hosts: Path | None = None
    """pcs's file `known-hosts`, where it is not at its usual place."""

    @property
    def cluster(self) -> Path:
        """Keys and certificates that belong to a cluster and go with it."""
        return self.state / "cluster"

    @property
    def secrets(self) -> Path:
        """What parameters of resources are where the configuration does not tell."""
        return self.cluster / "secrets"

    @property
    def history(self) -> Path:
        """What this node keeps of the past."""
        return self.state / HISTORY_FOLDER

    @property
    def node_key(self) -> Path:
        """This node's own key: it never leaves the node and outlives clusters."""
        return self.state / "node.key"

    @property
    def node_certificate(self) -> Path:
        """This node's own, self-signed certificate over its key."""
        return self.state / "node.crt"

    @property
    def web_certificate(self) -> Path:
        """The user's certificate for the web UI, with its chain and key. It outlives clusters."""
        return self.state / "web.pem"

    @property
    def tokens(self) -> Path:
        """The hashes of the tokens that this node gave out."""
        return self.state / "tokens"

    @property
    def known_hosts(self) -> Path:
        """The hosts that this node may drive, with its tokens for them."""
        return self.state / "known-hosts"

    @property
    def command_socket(self) -> Path:
        """Where the command line sends its words."""
        return self.runtime / "api.sock"

    @property
    def settings(self) -> Path:
        """The settings of this node's daemons: /etc/paceline/paceline.conf."""
        return self.corosync.parent / "paceline" / "paceline.conf"

    # Where others' programs look for pcsd's and Pacemaker's things: beside our folders.

    @property
    def pcsd_socket(self) -> Path:
        """Where programs of this machine send tasks for pcsd."""
        return self.runtime.parent / "pcsd.socket"

    @property
    def pcsd_known_hosts(self) -> Path:
        """The hosts that this node may drive, as pcs writes them."""
        return self.pcsd_hosts or self.state.parent / "pcsd" / "known-hosts"

    @property
    def pacemaker_cib(self) -> Path:
        """What programs edit to change a stopped cluster."""
        return self.state.parent / "pacemaker" / "cib" / "cib.xml"

    @property
    def pacemaker_authkey(self) -> Path:
        """Where programs that set up nodes put the key for remote nodes."""
        return self.corosync.parent / "pacemaker" / "authkey"


def node_paths(environment: Mapping[str, str]) -> NodePaths:
    """Return the usual folders, or those that PACELINE_STATE_DIR and its like name."""

    def path(default: str, name: str, name_in_pcs: str = "") -> Path:
        found = environment.get(name) or environment.get(f"PCS.SETTINGS.{name_in_pcs}")
        return Path(found or default)

    corosync = path(COROSYNC_DIR_DEFAULT, "PACELINE_COROSYNC_DIR")
    pcsd_hosts = environment.get("PCS.SETTINGS.pcsd_known_hosts_location")
    return NodePaths(
        pcsd_hosts=Path(pcsd_hosts) if pcsd_hosts else None,
        state=path(STATE_DIR_DEFAULT, "PACELINE_STATE_DIR"),
        runtime=path(RUNTIME_DIR_DEFAULT, "PACELINE_RUNTIME_DIR"),
        corosync=corosync,
        uidgid=path(f"{corosync}/uidgid.d", "PACELINE_UIDGID_DIR", "corosync_uidgid_dir"),
        booth=path(BOOTH_DIR_DEFAULT, "PACELINE_BOOTH_DIR", "booth_config_dir"),
        sbd_config=path(sbd_config_default(), "PACELINE_SBD_CONFIG", "sbd_config"),
    )


def sbd_config_default(root: Path = Path("/")) -> str:
    """Return the file that sbd's unit reads: Debian keeps it elsewhere than all others.

    Other software makes /etc/sysconfig on Debian too, so that folder alone says nothing.
    """
    if (root / "etc/debian_version").exists():
        return SBD_CONFIG_DEBIAN
    return SBD_CONFIG_ELSEWHERE if (root / "etc/sysconfig").is_dir() else SBD_CONFIG_DEBIAN
