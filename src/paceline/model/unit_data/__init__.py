"""Where a systemd unit may keep data, and which files count as data.

`places` derives folders from a unit's settings, `containers` reads the mounts of its containers,
and `files` tells data from logs, configuration and programs. The nodes are asked by
`commands.service.builtin.unit_data`.
"""
