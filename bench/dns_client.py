"""Send a DNS query every 10 ms until the input ends, and print the longest time without an answer.

dns_client.py ADDRESS NAME
"""

import select
import socket
import sys
import time

INTERVAL_S = 0.01


def longest_silence_s(address: str, name: str) -> float:
    """Return the longest time between two answers that have a record."""
    labels = b"".join(bytes([len(each)]) + each.encode() for each in name.split("."))
    # One question, for an A record of the class IN (RFC 1035, section 4.1).
    query = bytes.fromhex("0001 0100 0001 0000 0000 0000") + labels + bytes.fromhex("00 0001 0001")
    longest_s, answered_s = 0.0, time.monotonic()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as link:
        while not select.select([sys.stdin], [], [], INTERVAL_S)[0]:
            longest_s = max(longest_s, time.monotonic() - answered_s)
            while select.select([link], [], [], 0)[0]:
                answer, (sender, _) = link.recvfrom(512)
                if sender == address and int.from_bytes(answer[6:8]):
                    answered_s = time.monotonic()
            link.sendto(query, (address, 53))
    return longest_s


if __name__ == "__main__":
    print(longest_silence_s(*sys.argv[1:]))
