"""The programs that the packages start through the compiled launcher (`api.quick_calls`)."""

QUICK_PROGRAMS = frozenset(
    {
        "attrd_updater",
        "cibadmin",
        "crm_attribute",
        "crm_failcount",
        "crm_master",
        "crm_mon",
        "crm_node",
        "crm_resource",
        "crm_standby",
        "crm_ticket",
        "crm_verify",
        "crmadmin",
        "pacemakerd",
        "pcs",
        "stonith_admin",
    }
)
LAUNCHER_PROTOCOL = "paceline-launcher-1"
"""Every launcher contains this text, and begins its request with it."""
