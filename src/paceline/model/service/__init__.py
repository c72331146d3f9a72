"""The services of `paceline service`: their records, checks, readiness and failover.

Begin with `services`.
"""
