"""The values that are stored or published about services. The layer `services` has their logic.

Begin with `services`.
"""
