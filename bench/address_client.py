"""Wait for some addresses to fall silent, and print the seconds until the first and all answer.

address_client.py READY_FILE ADDRESS ...

Only one address is asked at a time, so that the client takes little from the nodes' processors.
"""

import socket
import sys
import time
from pathlib import Path

INTERVAL_S = 0.01
SILENT_S = 0.4
"""A shorter silence is only load: neither product takes an address over so soon."""
CLOSED_PORT = 9


def is_answering(address: str) -> bool:
    """Say whether a kernel has the address, and so refuses a connection."""
    began_s = time.monotonic()
    try:
        socket.create_connection((address, CLOSED_PORT), timeout=INTERVAL_S).close()
    except ConnectionRefusedError:
        return True
    except OSError:
        time.sleep(max(0.0, began_s + INTERVAL_S - time.monotonic()))
    return False


def wait_for_answers(addresses: list[str]) -> float:
    """Return the time at which each has answered once."""
    for address in addresses:
        while not is_answering(address):
            pass
    return time.monotonic()


def main(ready: str, *addresses: str) -> None:
    """Learn the holder's MAC for all addresses, create the file, and measure the next outage."""
    heard_s = wait_for_answers([*addresses])
    Path(ready).write_text("ready")
    while (first_s := wait_for_answers([addresses[0]])) - heard_s < SILENT_S:
        heard_s = first_s
        time.sleep(INTERVAL_S)
    print(first_s - heard_s, wait_for_answers([*addresses]) - heard_s)


if __name__ == "__main__":
    main(*sys.argv[1:])
