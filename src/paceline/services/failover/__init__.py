"""Move a service when that helps its clients (ADR 22).

Begin with `decide`. It takes `evidence`, has `diagnosis` say what is wrong and `prospects` where
the service would be better off, asks one of the `policies`, and returns `marks`.
"""
