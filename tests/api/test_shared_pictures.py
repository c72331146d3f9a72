"""Users with full rights share one overview, so that many browsers cost no more than one."""

from paceline.ports.daemon import Daemon
from paceline.runtime.overview_client import Onlooker, Pictures, Said


class Cluster(Daemon):
    def __init__(self):
        self.mark, self.admins, self.made_by = "1", {"ann", "bob"}, []
        self.shared = Pictures()

    def ask(self, request, *, timeout_ms=0):
        return {"mark": self.mark}

    def onlooker(self, user):
        def run(words):
            self.made_by.append(user)
            return Said(is_ok=True, out=("all" if user in self.admins else "a part",))

        return Onlooker(run, self, lambda: self.shared if user in self.admins else None)


def test_one_overview_serves_all_administrators_and_nobody_else():
    cluster = Cluster()
    seen = [cluster.onlooker(user).look("").said.lines for user in ("ann", "bob", "guest")]
    assert seen == [["all"], ["all"], ["a part"]]
    assert cluster.made_by == ["ann", "guest"]


def test_user_who_loses_full_rights_no_longer_gets_the_shared_overview():
    cluster = Cluster()
    ann, bob = cluster.onlooker("ann"), cluster.onlooker("bob")
    assert bob.look("").said.lines == ["all"]
    cluster.mark, cluster.admins = "2", {"ann"}
    assert ann.look("").said.lines == ["all"]
    assert bob.look("").said.lines == ["a part"]
