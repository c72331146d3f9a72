"""Figures for Prometheus: their `families`, those of the `exporter` that boards know, our `own`."""
