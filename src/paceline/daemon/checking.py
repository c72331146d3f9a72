"""The last look at a submitted configuration, before it becomes an entry. Runs in a thread.

The sender has checked all of it and told the user; this keeps out what no replica could use, and
errors that the running configuration has not. An old error is no reason to refuse its repair.
"""

from paceline.cib.access.acl import new_unenforceable
from paceline.cib.access.own_values import new_invalid_values
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import parse_cib
from paceline.cib.validate import new_errors
from paceline.model.corosync.watchdog_times import why_too_short
from paceline.model.errors import InvalidRequestError
from paceline.replica.member.settings import read_settings


def check_configuration(running: bytes, submitted: bytes, *, is_forced: bool) -> str:
    """Return what is wrong with the submitted document, empty where nothing is.

    A forced one has only to be readable, and to bring in no permission that cannot be enforced.
    """
    try:
        configuration = read_configuration(submitted)
        own = () if is_forced else new_invalid_values(running, configuration)
        found = () if is_forced else new_errors(parse_cib(running), parse_cib(submitted))
        has_acls = b"<acl_role" in submitted or b"<acl_user" in submitted
        broken = new_unenforceable(parse_cib(running), parse_cib(submitted)) if has_acls else ()
    except InvalidRequestError as problem:
        return str(problem)
    except ValueError as problem:
        return f"the configuration cannot be read: {problem}"
    return "\n".join((*(each.message for each in found), *(each.fault for each in broken), *own))


def check_watchdog_timeout(
    running: bytes, submitted: bytes, *, ring_ms: int, reset_ms: int, now_ms: int
) -> str:
    """Return why a new stonith-watchdog-timeout is too short for Corosync; empty if it is not.

    `ring_ms` is how long Corosync may stall, `reset_ms` the timeout of this node's watchdog. An
    unchanged value is accepted, so that a cluster with short times can still be administered.
    """
    fencing_ms = read_settings(submitted, now_ms).watchdog_timeout_ms
    if fencing_ms <= 0 or fencing_ms == read_settings(running, now_ms).watchdog_timeout_ms:
        return ""
    return why_too_short(ring_ms, fencing_ms=fencing_ms, reset_ms=reset_ms)
