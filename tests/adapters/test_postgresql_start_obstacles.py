"""Settings that let a running PostgreSQL reload, and keep it from starting again."""

import pytest

from paceline.adapters.postgresql.start_obstacles import find_start_obstacles

GOOD = {
    "ssl": "on",
    "ssl_cert_file": "server.crt",
    "ssl_key_file": "server.key",
    "ssl_ca_file": "",
    "unix_socket_directories": "@abstract",
    "max_connections": "100",
    "superuser_reserved_connections": "3",
    "max_replication_slots": "2",
    "shared_buffers": "16384",
}


@pytest.mark.parametrize(
    ("changed", "text"),
    [
        ({}, ""),
        ({"ssl": "off", "ssl_cert_file": "/nope"}, ""),
        ({"ssl_cert_file": "/nope"}, "ssl_cert_file /nope cannot be read"),
        ({"ssl_key_file": "server.crt"}, "needs the mode 0600"),
        ({"unix_socket_directories": '/tmp, "/nope"'}, "socket directory /nope"),
        ({"max_connections": "3"}, "more than superuser_reserved_connections"),
        ({"max_replication_slots": "1"}, "at least 2"),
        ({"shared_buffers": str(2**30 - 1)}, "more than the memory"),
    ],
)
def test_obstacle_is_named(tmp_path, changed, text):
    for name, mode in (("server.crt", 0o644), ("server.key", 0o600)):
        (tmp_path / name).touch()
        (tmp_path / name).chmod(mode)
    found = list(find_start_obstacles(GOOD | changed, tmp_path, 2))
    assert [text in each for each in found] == [True] * bool(text)
