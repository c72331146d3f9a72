"""A primary that cannot be demoted stays the only one, judged by what really runs."""

import re

from calm_cluster import calm_cluster


def test_no_second_primary_when_an_unmanaged_resource_holds_the_first() -> None:
    with calm_cluster() as cluster:
        cluster.do(
            "pcs resource create disk ocf:pacemaker:Stateful promotable",
            "pcs resource create data ocf:heartbeat:Dummy --group base",
            "pcs resource create sql ocf:heartbeat:Dummy --group base",
            "pcs constraint colocation add base with Promoted disk-clone",
            "pcs constraint order promote disk-clone then start base",
        )
        cluster.wait(30)

        def primaries() -> list[str]:
            return re.findall(
                r"Promoted: \[ (.*) \]", cluster.do("pcs status resources disk-clone")
            )

        (primary,) = primaries()
        cluster.do("pcs resource unmanage sql", f"pcs node standby {primary}")
        cluster.wait(30)
        assert primaries() == [primary]
        assert "cannot promote" in cluster.do("paceline why disk-clone")

        cluster.do("pcs resource manage sql")
        cluster.wait(30)
        (successor,) = primaries()
        assert successor != primary
        assert not cluster.violations()
