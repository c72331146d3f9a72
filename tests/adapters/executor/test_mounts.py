"""A start runs its agent only if the device holds the recorded file system."""

import asyncio
import subprocess

import pytest
from msgspec.structs import replace

from paceline.model.host.file_system import ACTION_META

UUID, OTHER = "11111111-1111-4111-8111-111111111111", "22222222-2222-4222-8222-222222222222"


@pytest.mark.safety("0.8.0")
@pytest.mark.parametrize(
    ("found", "recorded", "reason"),
    [
        (UUID, "disk", ""),
        (OTHER, "disk", f"holds the file system {OTHER}"),
        ("", "disk", "is missing, unreadable or blank"),
        pytest.param(OTHER, "earlier", "", id="the user has chosen another device"),
    ],
)
def test_other_file_system_is_never_mounted(
    site, make_operation, tmp_path, found, recorded, reason
):
    disk, ran = tmp_path / "disk", tmp_path / "ran"
    disk.write_bytes(bytes(2 << 20))
    if found:
        subprocess.run(["/sbin/mkfs.ext2", "-q", "-U", found, disk], check=True)
    site.agent("agent", f'[ "$1" != start ] || touch {ran}')
    made = make_operation("start", parameters=(("device", str(disk)),))
    meta = ((ACTION_META, f"{tmp_path / recorded}={UUID}"),)

    async def start():
        executor = site.executor()
        executor.execute(replace(made, action=replace(made.action, meta=meta)))
        (finished,) = await site.wait_for(1)
        await executor.close(wait_ms_max=5000)
        return finished.result.entry

    entry = asyncio.run(start())
    assert (ran.exists(), entry.rc) == (not reason, int(bool(reason)))
    assert reason in entry.exit_reason
