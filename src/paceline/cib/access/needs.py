"""The rights that the effect of a write can need."""

from enum import Enum


class Need(Enum):
    """A right that an effect needs in addition to write on the elements that change."""

    NO_MORE = "no more"
    READ_ALL = "read on everything (`read xpath /cib`, no denial)"
    ITS_RESOURCE = "write on that resource"
    RESOURCES = "write on `/cib/configuration/resources`"
    ACLS = "write on `/cib/configuration/acls`"
    EVERYTHING = "write on everything (`write xpath /cib`, no denial)"
