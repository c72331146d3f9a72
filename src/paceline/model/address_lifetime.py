"""The times of an address's lifetime. The renewing process needs no other part of the model."""

LIFETIME_S, RENEWAL_S = 8, 1
"""Without fencing, the kernel removes an address this long after its last renewal. The difference
lets a daemon start on a busy machine, after it was killed together with the renewing process."""
