"""Paceline's own resource agents. They reach the outside only through ports."""
