"""Finding a failed tool call in an agent's output."""

from paceline.model.agents.agent_output import find_tool_error, tool_call_line


def test_last_real_failure_is_found_without_its_arguments() -> None:
    lines = (
        tool_call_line("crm_attribute", "-n key -v s3cret", 102, "crm_attribute: no\ndaemon"),
        tool_call_line("attrd_updater", "-Q -n lsn", 105, "attribute does not exist"),
    )
    found = find_tool_error("\n".join(lines))
    assert found == "its call of crm_attribute failed with exit status 102: no daemon"


def test_query_for_an_unset_attribute_is_no_failure() -> None:
    assert not find_tool_error(tool_call_line("attrd_updater", "-Q -n lsn", 105, "not set"))
