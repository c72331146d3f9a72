"""Secrets and keys: which values are secret, and how they are masked.

Begin with `secret_names`.
"""
