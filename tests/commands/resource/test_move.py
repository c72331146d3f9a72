"""`resource move`, `restart`, `delete` on a live cluster: nothing is left behind, come what may."""

from tests.commands.command_line import CommandLine

RUNNING = """<cib epoch="1"><configuration><crm_config/><nodes>
<node id="1" uname="worker1"/><node id="2" uname="worker2"/></nodes>
<resources><primitive id="A" class="ocf" provider="pacemaker" type="Dummy"/></resources>
<constraints/></configuration><status><node_state id="1" uname="worker1" in_ccm="true"
crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="A" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="A_last_0" operation="start" call-id="5" rc-code="0" op-status="0" interval="0"
transition-key="1:0:0:x"/></lrm_resource></lrm_resources></lrm></node_state></status></cib>"""
UNFENCED = RUNNING.replace('<cib epoch="1">', '<cib epoch="1" have-quorum="1">').replace(
    "<crm_config/>",
    '<crm_config><cluster_property_set id="o"><nvpair id="o-s" name="stonith-enabled" '
    'value="false"/></cluster_property_set></crm_config>',
)
"""The cluster acts, though it has no fence device."""
BANNED = UNFENCED.replace(
    '<lrm id="1">',
    '<transient_attributes id="1"><instance_attributes id="s"><nvpair id="s1" name='
    '"fail-count-A#start_0" value="INFINITY"/></instance_attributes></transient_attributes>'
    '<lrm id="1">',
)
"""A runs on worker1, and is to leave it: it failed there."""


def test_move_lifts_its_constraint_when_the_resource_did_not_move() -> None:
    pcs = CommandLine(RUNNING, settles=True)
    status, _out, err = pcs("resource move A worker2")
    assert status == 1
    assert "was not moved to node 'worker2'" in err
    assert "pcs why A worker2" in err
    assert pcs.daemon is not None
    assert 'rsc="A" role="Started" node="worker2" score="INFINITY"' in pcs.daemon.seen[0]
    assert "<rsc_location" not in pcs.text


def test_move_changes_nothing_if_the_daemon_does_not_identify_the_command(monkeypatch) -> None:
    pcs = CommandLine(RUNNING, settles=True)
    monkeypatch.setattr(pcs.daemon, "ask", lambda *_, **__: {"ok": False, "message": "too busy"})
    status, _out, err = pcs("resource move A worker2")
    assert status == 1
    assert "cannot identify this command: too busy" in err
    assert "<rsc_location" not in pcs.text


def test_move_lifts_its_constraint_when_the_cluster_does_not_settle() -> None:
    pcs = CommandLine(RUNNING, settles=False)
    status, _out, err = pcs("resource move A worker2")
    assert status == 1
    assert "did not settle in time" in err
    assert "<rsc_location" not in pcs.text


def test_move_removes_an_earlier_move_only_if_that_contradicts_it() -> None:
    for target, stays in (("worker1", True), ("worker2", False), ("", False)):
        pcs = CommandLine(RUNNING, settles=True)
        pcs.ok("resource move-with-constraint A worker1")
        err = pcs(f"resource move A {target} --force")[2]
        assert ("cli-prefer-A" in pcs.text, "cli-prefer-A" in err) == (stays, not stays), target


def test_move_with_a_lifetime_keeps_its_constraint_until_that_ends() -> None:
    pcs = CommandLine(RUNNING, settles=True)
    pcs.ok("resource move A worker1 lifetime=1h")
    assert 'id="cli-prefer-A"' in pcs.text
    assert 'operation="lt"' in pcs.text


def test_constraint_whose_lifetime_is_over_goes_with_the_next_one() -> None:
    ended = (
        '<rsc_location id="cli-ban-A-on-worker2" rsc="A"><rule id="r" score="-INFINITY">'
        '<expression id="e" attribute="#uname" operation="eq" value="worker2"/>'
        '<date_expression id="d" operation="lt" end="2001-01-01 00:00:00Z"/></rule></rsc_location>'
    )
    pcs = CommandLine(RUNNING.replace("<constraints/>", f"<constraints>{ended}</constraints>"))
    pcs.ok("resource ban A worker1 lifetime=1h")
    assert "cli-ban-A-on-worker2" not in pcs.text
    assert 'id="cli-ban-A-on-worker1"' in pcs.text


def test_clear_names_what_it_lifts_by_name() -> None:
    pcs = CommandLine(RUNNING, settles=True)
    pcs.ok("resource move-with-constraint A worker2")
    pcs.ok("resource ban A worker1")
    _status, _out, err = pcs("resource clear A")
    lifted = [line.removeprefix("Removing constraint: ") for line in err.splitlines()]
    assert lifted == ["cli-ban-A-on-worker1", "cli-prefer-A"]


def test_move_without_a_node_leaves_where_it_runs() -> None:
    pcs = CommandLine(RUNNING, settles=True)
    pcs("resource move A")
    assert pcs.daemon is not None
    assert 'rsc="A" role="Started" node="worker1" score="-INFINITY"' in pcs.daemon.seen[0]
    assert "<rsc_location" not in pcs.text


def test_move_changes_nothing_when_the_time_to_wait_is_no_time() -> None:
    pcs = CommandLine(RUNNING, settles=True)
    status, _out, err = pcs("resource move A worker2 --wait=abc")
    assert status == 1
    assert "'abc' is not a valid number of seconds to wait" in err
    assert "<rsc_location" not in pcs.text


def test_move_fails_when_the_resource_did_not_leave() -> None:
    status, _out, err = CommandLine(RUNNING, settles=True)("resource move A")
    assert status == 1
    assert "Error: Resource 'A' is running on node 'worker1'; the constraint was removed" in err


def test_move_is_refused_when_the_resource_would_come_back_at_once() -> None:
    likes = '<rsc_location id="l" rsc="A" node="worker1" score="200"/>'
    pcs = _pair(likes)
    status, _out, err = pcs("resource move A worker2")
    assert status == 1
    assert "'A' would not stay there: the configuration would move it back to 'worker1'" in err
    assert pcs.cib.pushes == 0
    status, _out, err = _pair(likes.replace("200", "0"))("resource move A worker2")
    assert "would not stay" not in err


def promotable() -> CommandLine:
    """A runs on both nodes, and is promoted on worker1; the made-up daemon moves nothing."""
    head, _, rest = RUNNING.partition("<node_state")
    state, _, tail = rest.partition("</node_state>")
    promote = state.replace('"start"', '"promote"').replace("A_last_0", "A_last_1")
    second = state.replace('id="1"', 'id="2"').replace("worker1", "worker2")
    nodes = "".join(f"<node_state{each}</node_state>" for each in (promote, second))
    plain = '<primitive id="A" class="ocf" provider="pacemaker" type="Dummy"/>'
    clone = (
        f'<clone id="A-clone">{plain}<meta_attributes id="m">'
        '<nvpair id="m-1" name="promotable" value="true"/></meta_attributes></clone>'
    )
    return CommandLine((head + nodes + tail).replace(plain, clone), settles=True)


def test_move_of_the_promoted_role_fails_when_another_instance_stays_promoted() -> None:
    status, _out, err = promotable()("resource move A-clone worker2 --promoted")
    assert status == 1
    assert "'A-clone' was not moved to node 'worker2'" in err
    status, _out, err = promotable()("resource move A-clone worker1 --promoted")
    assert status == 0
    assert "is promoted on node 'worker1'; unpromoted on node 'worker2'" in err


def test_promoted_role_leaves_where_it_is_when_no_node_is_given() -> None:
    pcs = promotable()
    pcs("resource move A-clone --promoted")
    assert pcs.daemon is not None
    assert 'rsc="A-clone" role="Promoted" node="worker1" score="-INFINITY"' in pcs.daemon.seen[0]


def test_move_tells_what_would_happen_and_ends_when_it_is_a_dry_run() -> None:
    pcs = CommandLine(RUNNING)
    out = pcs.ok("resource move A worker2 --dry-run")
    assert "cli-prefer-A" in out
    assert pcs.cib.pushes == 0


def test_move_keeps_its_constraint_as_in_the_notes_when_classic() -> None:
    pcs = CommandLine(RUNNING, settles=True, style="classic")
    pcs.ok("resource move A worker2")
    assert 'id="cli-prefer-A"' in pcs.text


def test_move_with_autodelete_lifts_its_constraint_also_when_classic() -> None:
    pcs = CommandLine(RUNNING, settles=True, style="classic")
    assert "--autodelete" not in pcs("resource move A worker2 --autodelete")[2]
    assert 'id="cli-prefer-A"' not in pcs.text


def test_move_on_a_file_warns_of_options_that_need_a_cluster() -> None:
    err = CommandLine(RUNNING)("resource move A worker2 --autodelete --strict")[2]
    assert "--autodelete has no effect with -f" in err
    assert "--strict has no effect with -f" in err


def test_restart_puts_the_target_role_back_when_it_does_not_stop() -> None:
    pcs = CommandLine(RUNNING, settles=False)
    status, _out, err = pcs("resource restart A")
    assert status == 1
    assert "Could not stop A in time" in err
    assert pcs.daemon is not None
    assert 'value="Stopped"' in pcs.daemon.seen[0]
    assert 'value="Stopped"' not in pcs.text


def test_restart_fails_when_the_resource_did_not_stop_though_all_is_settled() -> None:
    """It is unmanaged, for instance."""
    status, _out, err = CommandLine(RUNNING, settles=True)("resource restart A")
    assert status == 1
    assert "Could not stop A" in err


def test_restart_on_one_node_holds_only_that_instance_of_a_clone() -> None:
    pcs = promotable()
    pcs("resource restart A-clone worker2")
    assert pcs.daemon is not None
    assert 'rsc="A-clone" node="worker2" score="-INFINITY"' in pcs.daemon.seen[0]
    assert "Stopped" not in pcs.daemon.seen[0]
    assert "<rsc_location" not in pcs.text
    status, _out, err = CommandLine(RUNNING)("resource restart A worker1")
    assert status == 1
    assert "for a clone or bundle" in err


def test_restart_tells_what_would_happen_and_ends_when_it_is_a_dry_run() -> None:
    pcs = CommandLine(UNFENCED)
    out = pcs.ok("resource restart A --dry-run")
    assert "Stop       A" in out
    assert "A would be allowed to run again" in out
    assert pcs.cib.pushes == 0


def test_cleanup_tells_what_would_happen_and_forgets_nothing_when_it_is_a_dry_run() -> None:
    pcs = CommandLine(BANNED)
    out = pcs.ok("resource cleanup A --dry-run")
    assert out.startswith("Would clear the failures of 'A' on 'worker1'")
    assert "The cluster would" in out


def test_cleanup_of_another_operation_forgets_nothing_that_would_change_anything() -> None:
    out = CommandLine(BANNED).ok("resource cleanup A operation=stop --dry-run")
    assert out.startswith("Would clear the failures of 'stop' of 'A' on 'worker1'")
    assert "Start" not in out


def test_delete_stops_a_resource_first_and_keeps_it_when_it_does_not_stop() -> None:
    pcs = CommandLine(RUNNING, settles=False)
    status, _out, err = pcs("resource delete A")
    assert status == 1
    assert "Unable to stop: A" in err
    assert '<primitive id="A"' in pcs.text
    assert 'name="target-role" value="Stopped"' in pcs.text
    assert "paceline-temporary" not in pcs.text
    assert CommandLine(RUNNING, settles=True)("resource delete A")[0] == 0


def _pair(constraint: str) -> CommandLine:
    """A and B run on worker1; both nodes are online."""
    result = RUNNING.partition("<lrm_resources>")[2].partition("</lrm_resources>")[0]
    absent = result.replace('operation="start"', 'operation="monitor"').replace(
        'rc-code="0"', 'rc-code="7"'
    ).replace("1:0:0:x", "1:0:7:x")  # fmt: skip
    text = RUNNING.replace("<resources>", '<resources><primitive id="B" class="ocf" '
        'provider="pacemaker" type="Dummy"/>').replace("<constraints/>",
        f"<constraints>{constraint}</constraints>").replace('<cib epoch="1">',
        '<cib epoch="1" have-quorum="1">').replace("<crm_config/>",
        '<crm_config><cluster_property_set id="o"><nvpair id="s" name="stonith-enabled" '
        'value="false"/></cluster_property_set></crm_config>')  # fmt: skip
    text = text.replace(result, result + result.replace('"A', '"B'))
    second = absent + absent.replace('"A', '"B')
    state = (
        '<node_state id="2" uname="worker2" in_ccm="true" crmd="online" join="member" '
        f'expected="member"><lrm id="2"><lrm_resources>{second}</lrm_resources></lrm></node_state>'
    )
    return CommandLine(text.replace("</status>", f"{state}</status>"), settles=True)


def test_a_strict_move_is_refused_where_another_resource_would_follow() -> None:
    together = '<rsc_colocation id="c" rsc="B" with-rsc="A" score="INFINITY"/>'
    pcs = _pair(together)
    status, _out, err = pcs("resource move A worker2 --strict")
    assert status == 1
    assert "Unable to move resource 'A': other resources would be affected: 'B'" in err
    assert pcs.cib.pushes == 0


def test_a_strict_move_goes_on_where_nothing_else_is_affected() -> None:
    pinned = '<rsc_location id="l" rsc="B" node="worker1" score="INFINITY"/>'
    pcs = _pair(pinned)
    pcs("resource move A worker2 --strict")
    assert pcs.daemon is not None
    assert 'rsc="A" role="Started" node="worker2" score="INFINITY"' in pcs.daemon.seen[0]


def test_a_strict_move_of_nothing_says_that_there_is_no_such_resource() -> None:
    _status, _out, err = _pair("")("resource move X worker2 --strict")
    assert "'X' does not exist" in err
