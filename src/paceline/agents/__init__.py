"""Paceline's own resource agent, `postgresql`. It reaches the outside only through ports."""
