"""`paceline tune`: how fast a lost node is detected (docs/guide/tuning.md).

Begin with `tune`.

    trial             a new token on a running cluster
    watchdog_choices  the timeouts of a quorum device and of watchdogs that go with it
    watchdogs         those on a running cluster
    tables            the output
"""
