"""Why an operation or a fencing failed, and what cures it. `display.diagnosis` works it out."""

from enum import StrEnum

from msgspec import Struct

from paceline.model.health.problem import Remedy


class FailureKind(StrEnum):
    """The kinds of failure that have advice of their own."""

    BAD_PARAMETER = "bad-parameter"
    MISSING_AGENT = "missing-agent"
    BROKEN_AGENT = "broken-agent"
    MISSING_PROGRAM = "missing-program"
    MISSING_FILE = "missing-file"
    MISSING_DEVICE = "missing-device"
    MISSING_INTERFACE = "missing-interface"
    MISSING_ACCOUNT = "missing-account"
    MISSING_ADDRESS = "missing-address"
    ADDRESS_IN_USE = "address-in-use"
    PORT_IN_USE = "port-in-use"
    PERMISSION_DENIED = "permission-denied"
    READ_ONLY = "read-only"
    SYNTAX_ERROR = "syntax-error"
    BUSY_MOUNT = "busy-mount"
    BAD_FILE_SYSTEM = "bad-file-system"
    IO_ERROR = "io-error"
    NO_SPACE = "no-space"
    NO_MEMORY = "no-memory"
    LOGIN_FAILED = "login-failed"
    UNREACHABLE = "unreachable"
    STATUS_PAGE = "status-page"
    WRONG_PLUG = "wrong-plug"
    TIMEOUT = "timeout"
    PROCESS_DIED = "process-died"
    UNKNOWN = "unknown"


class Diagnosis(Struct, frozen=True, kw_only=True):
    """`cause` is a clause without a final period: "port 80 is already in use on node1".

    `evidence` has the agent's lines that show it, the best first. `remedies` are in the order in
    which to follow them. `change` is a sentence about the configuration change just before.
    """

    kind: FailureKind
    cause: str
    evidence: tuple[str, ...] = ()
    remedies: tuple[Remedy, ...] = ()
    change: str = ""
