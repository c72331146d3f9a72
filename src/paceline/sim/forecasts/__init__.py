"""`paceline sim --forecasts`: compare what the cluster predicts and says with what happens.

Begin with `world`.

    world      one run: commands and faults, one at a time, with quiet time between them
    reading    the promises in the output of `--dry-run` and `foresee`
    downtime   which services really were down; it shares no logic with the product
    headline   the check that no node says that all is well while a service is down
    corosync   the corosync.conf and the quorum report from which forecasts learn the votes
"""
