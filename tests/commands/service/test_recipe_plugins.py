"""Recipes of other packages: the manual's example, and packages with faults."""

import dataclasses
import json
import os
import re
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from tests.cache_recipe import blocks_under, install_cache_recipe
from tests.commands.service.hosts_with_servers import RUNNING
from tests.commands.service.test_add import NODES, WEB, Cluster, mistakes

from paceline.api.web.commands import find_action
from paceline.cib.parse.document import read_configuration
from paceline.commands.service import kinds as built_in
from paceline.commands.service import plugins
from paceline.commands.service.recipe import OptionType
from paceline.model.stateless import STATELESS
from paceline.services.checks.configured import read_all_checks
from paceline.services.records import read_services

CACHE = "paceline service add cache --address 192.168.222.70/24"
HEAD = """
from paceline.recipes import *
def plan(job):
    return Plan(parts=(Resource(id=job.name, agent="ocf:heartbeat:Dummy"),))
def recipe(*options, kind="own", plan=plan):
    names = tuple(each.name for each in options)
    return Recipe(kind=kind, help="Own.", options=options, changeable=names, plan=plan)
"""


@pytest.fixture(scope="module")
def built(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return install_cache_recipe(tmp_path_factory.mktemp("package"))


@pytest.fixture
def folder(built: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    made = shutil.copytree(built, tmp_path / "recipes")
    monkeypatch.setattr(plugins, "FOLDER", str(made))
    monkeypatch.setattr(sys, "path", list(sys.path))
    umask = os.umask(0o022)
    yield made
    os.umask(umask)
    for name in ("paceline_cache", "own", "other"):
        sys.modules.pop(name, None)


@pytest.fixture
def cluster(folder: Path, tmp_path: Path) -> Cluster:
    made = Cluster(tmp_path)
    for name in NODES:
        made.system(name).programs |= {"memcached", "/usr/lib/ocf/resource.d/heartbeat/Dummy"}
        made.system(name).units["memcached"] = RUNNING
    return made


def install(folder: Path, code: str, kind: str = "own", package: str = "own") -> None:
    (folder / f"{package}.py").write_text(HEAD + code)
    (record := folder / f"{package}-1.dist-info").mkdir()
    (record / "METADATA").write_text(f"Name: {package}\nVersion: 1\n")
    (record / "entry_points.txt").write_text(f"[paceline.recipes]\n{kind} = {package}:RECIPE\n")


def kinds(cluster: Cluster) -> dict[str, dict]:
    return {x["kind"]: x for x in json.loads(cluster.run("paceline service kinds --json"))["kinds"]}


def test_example_is_added_updated_and_examined(cluster: Cluster) -> None:
    lines = blocks_under("Installing it")[1].text.splitlines()
    listed, added, updated, verified = map(cluster.run, lines)
    assert "cache       Run memcached with a virtual IP." in listed
    server = "cache-server systemd:memcached op monitor interval=10s timeout=100s group cache"
    assert f"+ pcs resource create {server}" in added
    assert "Service 'cache' is running on node1." in added
    assert "systemctl disable --now memcached" in cluster.changes("node2")
    assert not mistakes(cluster)
    assert "+ pcs resource update cache-server op monitor interval=30s timeout=100s" in updated
    assert "interval=10s" not in cluster.run("pcs resource config cache-server")
    assert "node2: ready" in verified
    cluster.run("paceline service update cache --address 192.168.222.71/24")
    assert "tcp://192.168.222.71:11211" in cluster.run("paceline service list")
    cluster.system("node2").write("/etc/memcached.conf", "-l 127.0.0.1\n")
    assert "on node2 listens only on localhost" in cluster.run("paceline service verify cache", 1)


def test_example_has_help_and_usual_errors(cluster: Cluster) -> None:
    helped = " ".join(cluster.run("paceline service add cache --help").split())
    assert re.search(r"--interval <\w+> Monitor interval", helped)
    assert "--interval requires argument" in cluster.refused(f"{CACHE} --interval")
    cluster.run(WEB)
    assert "cannot be changed" in cluster.refused("paceline service update web --interval 5s")


def test_web_ui_gets_a_form_and_may_run_only_its_options(cluster: Cluster, folder: Path) -> None:
    assert [x["name"] for x in kinds(cluster)["cache"]["options"]] == [
        "address",
        "interval",
        "without-fencing",
        "needs",
        "nodes",
    ]
    assert find_action([*CACHE.split()[1:], "--interval=5s", "--take-over"])
    assert find_action(["service", "update", "--interval=5s", "--", "cache"])
    assert not find_action([*CACHE.split()[1:], "-f", "/etc/passwd"])
    # The process that serves the UI notices a package that is installed while it runs.
    assert not find_action(["service", "add", "own"])
    install(folder, "RECIPE = recipe()")
    assert find_action(["service", "add", "own"])


def test_other_commands_load_no_other_package(cluster: Cluster) -> None:
    for line in (WEB, "paceline service show web", "paceline service verify", "pcs status"):
        cluster.run(line)
    cluster.run("pcs resource disable web --no-such-option", 1)
    assert "paceline_cache" not in sys.modules


def test_package_on_pythons_own_path_is_found(cluster: Cluster, tmp_path: Path) -> None:
    (site := tmp_path / "site-packages").mkdir()
    install(site, "RECIPE = recipe()")
    sys.path.append(str(site))
    assert "Service 'own' is running" in cluster.run("paceline service add own")


@pytest.mark.parametrize(
    ("code", "reason"),
    [
        ("import absent", "ModuleNotFoundError: No module named 'absent'"),
        ("raise SystemExit(3)", "own.py, line 8"),
        ("RECIPE = 5", "own:RECIPE is not a Recipe"),
        ("RECIPE = recipe(kind='mine')", "is a recipe for the kind 'mine'"),
        ("RECIPE = recipe(Option(name='wait', help=''))", "--wait is one of Paceline's own"),
        ("RECIPE = recipe(Option(name='port', help=''))", "--port must have the type PORT"),
    ],
)
def test_faulty_recipe_costs_only_its_kind(
    cluster: Cluster, folder: Path, code: str, reason: str
) -> None:
    install(folder, code)
    assert reason in cluster.run("paceline service kinds")
    assert reason in cluster.refused("paceline service add own --size 3")
    assert list(kinds(cluster)) == ["web", "unit", "address", "nfs", "postgresql", "cache"]


def test_taken_and_invalid_kinds_are_ignored(cluster: Cluster, folder: Path) -> None:
    for package, kind in (("own", "web"), ("other", "cache"), ("third", "My kind")):
        install(folder, f"RECIPE = recipe(kind='{kind}')", kind, package)
    said = cluster.run("paceline service kinds")
    assert "Paceline has this kind itself" in said and "the name of a kind must have" in said
    assert "package other 1" in said and "package paceline-cache 1.0" in said
    assert list(kinds(cluster)) == ["web", "unit", "address", "nfs", "postgresql"]
    assert "Service 'web' is running" in cluster.run(WEB)


@pytest.mark.parametrize("name", ["..", ".", "paceline_cache.py", "link"])
def test_nothing_is_loaded_where_others_can_write(
    cluster: Cluster, folder: Path, name: str
) -> None:
    (outside := folder.parent / "outside").mkdir()
    (folder / "link").symlink_to(outside)
    (folder / name).chmod(0o777)
    assert f"other than root can write to {(folder / name).resolve()};" in cluster.refused(CACHE)
    assert "paceline_cache" not in sys.modules and str(folder) not in sys.path


def test_node_without_the_recipe_says_so(cluster: Cluster, folder: Path) -> None:
    cluster.run(CACHE)
    cluster.run(WEB)
    shutil.rmtree(folder)
    for verb in ("update", "verify", "repair"):
        assert "'cache' is not installed on" in cluster.refused(f"paceline service {verb} cache")
    said = cluster.run("paceline service verify --local", 1)
    assert "node1: unknown: the kind 'cache' is not installed on node1" in said
    assert "web:\n  node1: ready" in said
    assert "'cache' was skipped" in cluster.run("paceline service verify", 1)
    cluster.run("paceline service move cache")
    assert "not cleaned up" in cluster.run("paceline service remove cache --yes")


@pytest.mark.parametrize("bug", ["1 / 0", "'a wrong type'"])
def test_bug_in_an_examination_leaves_other_services_examined(
    cluster: Cluster, folder: Path, bug: str
) -> None:
    buggy = f"lambda job: Plan(parts=plan(job).parts, examine=lambda node: {bug})"
    install(folder, f"RECIPE = recipe(plan={buggy})")
    cluster.run("paceline service add own")
    cluster.run(WEB)
    said = cluster.run("paceline service verify", 1)
    assert "node2: unknown: the recipe of the kind 'own' failed: " in said
    assert "web:\n  node1: ready\n  node2: ready" in said


def test_update_applies_values_and_refuses_another_structure(
    cluster: Cluster, folder: Path
) -> None:
    code = """
def varied(job):
    agent, meta = "ocf:heartbeat:Dummy", {"priority": job.answers["rank"]}
    return Plan(parts=(Resource(id="it", agent=agent, meta=meta, group=job.answers["inside"]),))
RECIPE = recipe(Option(name="rank", help=""), Option(name="inside", help=""), plan=varied)
"""
    install(folder, code)
    cluster.run("paceline service add own --rank 1")
    assert "+ pcs resource meta it priority=2" in cluster.run(
        "paceline service update own --rank 2"
    )
    assert "an update cannot apply" in cluster.refused("paceline service update own --inside box")


def test_warm_policy_is_stored_for_any_kind(cluster: Cluster, folder: Path) -> None:
    code = """
def warm(job):
    server = Resource(id="server", agent="ocf:heartbeat:Dummy", clone=Clone())
    beside = Colocation(resource=job.name, with_resource="server-clone")
    parts = (server, *address_resources(job, group=job.name), beside)
    return Plan(parts=parts, move=MovePolicy(is_warm=True))
RECIPE = recipe(ADDRESS, plan=warm)
"""
    install(folder, code)
    cluster.run("paceline service add own --address 192.168.222.70/24")
    assert "resource restart server-clone node2" in cluster.run("paceline service restart own")


def test_recipe_gets_a_stateless_standby_and_a_preferred_node(cluster, folder) -> None:
    code = """
def plan(job):
    server = Resource(id="own-daemon", agent="ocf:heartbeat:Dummy", group=job.name)
    cold = Plan(parts=(*address_resources(job, group=job.name), server))
    return with_standby(job, cold, server=server.id)
RECIPE = recipe(ADDRESS, *STANDBY_OPTIONS, *PREFER_OPTIONS, plan=plan)
"""
    install(folder, code)
    cluster.run("paceline service add own --address 192.168.222.70/24 --prefer node2")
    cluster.run("paceline service update own --stateless")
    assert "node1 can take it over at once" in cluster.run("paceline service list")
    cluster.run(f"pcs resource meta own {STATELESS}=")
    assert "stateless" not in cluster.run("paceline service show own")


VIP = "paceline service add address vip --address 192.168.222.30/24"
ONLY_ADDRESSES = "lambda job: Plan(parts=address_resources(job, group=job.name))"
WITH_SERVER = """lambda job: Plan(parts=(*address_resources(job, group=job.name),
    Resource(id="server", agent="ocf:heartbeat:Dummy", group=job.name)))"""


def install_address(folder: Path, plan: str, option: str = "label") -> None:
    options = f"ADDRESS, Option(name='{option}', help='')"
    install(folder, f"RECIPE = recipe({options}, kind='address', plan={plan})", "address")


def configuration(cluster: Cluster):
    return read_configuration(cluster.replicas.pcs.read().document)


def service(cluster: Cluster, name: str = "vip"):
    return read_services(configuration(cluster))[name]


@pytest.mark.parametrize("is_flag", [True, False])
def test_recipe_may_have_any_option_of_a_built_in_kind(cluster, folder, is_flag) -> None:
    reserved = {"address", "more-addresses", "port", "warm"}  # Since the interface was released.
    names = {x.name for each in built_in.built_in_recipes() for x in each.options} - reserved
    kind = OptionType.FLAG if is_flag else OptionType.TEXT
    options = (f"Option(name='{name}', help='', type=OptionType.{kind.name})" for name in names)
    install(folder, f"RECIPE = recipe({', '.join(options)})")
    given = " ".join(f"--{name}" + " no" * (not is_flag) for name in sorted(names))
    cluster.run("paceline service add own")
    cluster.run(f"paceline service update {given} own")
    cluster.run("paceline service update own")
    shown = json.loads(cluster.run("paceline service show own --json"))
    assert shown["options"] == dict.fromkeys(names, "yes" if is_flag else "no")
    assert "node2: ready" in cluster.run("paceline service verify own")
    assert "neither compared" not in cluster.run("paceline service files show own")
    wrong = "--mode=x" if is_flag else "--stateless"
    assert " argument" in cluster.refused(f"paceline service update own {wrong}")
    assert "Usage" in cluster.refused("paceline service update own --mode x y")


def test_service_of_the_built_in_kind_stays_with_it(cluster, folder) -> None:
    cluster.run(VIP)
    install_address(folder, WITH_SERVER)
    assert "already configured" in cluster.run(VIP)
    assert "has no such option" in cluster.refused("paceline service update vip --label x")
    assert "already exists" in cluster.refused(f"{VIP} --label x")
    cluster.run("paceline service update vip --prefer node1")
    assert not service(cluster).is_of_plugin
    assert "neither has all" in cluster.refused(f"{VIP} --label x --prefer node1")


def test_package_gets_a_command_line_that_both_kinds_take(cluster, folder) -> None:
    install_address(folder, WITH_SERVER)
    assert "origin" not in cluster.run(VIP)
    assert not service(cluster).moves_only_addresses
    cluster.run("paceline service update vip --label x")
    assert "has no such option" in cluster.refused("paceline service update vip --prefer node1")
    shutil.rmtree(folder)
    assert "of another package is not installed" in cluster.refused("paceline service update vip")


def test_origin_is_recorded_if_the_service_looks_built_in(cluster, folder) -> None:
    install_address(folder, ONLY_ADDRESSES, "check-command")
    assert "paceline-service-origin=plugin" in cluster.run(f"{VIP} --check-command no-program")
    assert service(cluster).is_of_plugin
    assert not read_all_checks(configuration(cluster))


def test_older_service_that_looks_built_in_takes_the_options_of_its_package(cluster, folder):
    install_address(folder, ONLY_ADDRESSES)
    cluster.run(VIP)
    cluster.run("pcs resource meta vip paceline-service-origin=")
    cluster.run("paceline service update vip --label x")
    cluster.run("pcs resource meta vip paceline-service-options=address=192.168.222.30/24")
    assert service(cluster).is_of_plugin


def test_built_in_service_survives_a_member_that_was_added_by_hand(cluster) -> None:
    cluster.run(VIP)
    cluster.run("pcs resource create mail ocf:heartbeat:Dummy --group vip")
    cluster.run("paceline service update vip --prefer node1")
    assert not service(cluster).is_of_plugin


def test_built_in_service_keeps_its_check_despite_a_stray_word_in_its_options(cluster) -> None:
    cluster.run(VIP)
    options = "address=192.168.222.30/24 check-command=curl localhost"
    cluster.run(f"pcs resource meta vip 'paceline-service-options={options}' --force")
    assert read_all_checks(configuration(cluster))
    cluster.run("paceline service update vip --check-command none")


def test_later_built_in_kind_leaves_the_services_of_a_package_alone(cluster, monkeypatch) -> None:
    cluster.run(CACHE)
    load = built_in._load_built_in
    later = dataclasses.replace(load("address"), kind="cache")
    monkeypatch.setitem(built_in.BUILT_IN, "cache", "")
    monkeypatch.setattr(built_in, "_load_built_in", lambda x: later if x == "cache" else load(x))
    plugins._load_all.cache_clear()
    cluster.run("paceline service update cache --interval 30s")
    cluster.run("paceline service add cache new --address 192.168.222.71/24 --prefer node1")
    cluster.run("paceline service update new --prefer none")
    assert [service(cluster, x).is_of_plugin for x in ("cache", "new")] == [True, False]
