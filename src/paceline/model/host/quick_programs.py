"""The programs that begin with a launcher, and what it shares with `api.quick_calls`."""

QUICK_PROGRAMS = {
    "attrd_updater": "",
    "cibadmin": "",
    "crm_attribute": "",
    "crm_failcount": "",
    "crm_master": "",
    "crm_mon": "",
    "crm_node": "",
    "crm_resource": "",
    "crm_standby": "",
    "crm_ticket": "",
    "crm_verify": "",
    "crmadmin": "",
    "paceline": "status",
    "pacemakerd": "",
    "pcs": "status",
    "stonith_admin": "",
}
"""Each with the first argument that a call must have, if any. Other calls start no worker."""
LAUNCHER_PROTOCOL = "paceline-launcher-1"
"""A request begins with this. During an upgrade, that of 0.7.0's compiled launcher does too."""
