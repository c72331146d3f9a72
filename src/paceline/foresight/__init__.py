"""Predict what the cluster would do after a failure or a change. No I/O.

Begin with `simulation` (`paceline simulate`), `dry_run` (`--dry-run`) or `survey` (`paceline
foresee`). `rounds` is the loop that all forecasts of more than one plan share.
"""
