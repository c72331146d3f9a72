"""Text that others wrote: reading it as they meant it, and showing it safely.

Begin with `plain_text`.
"""
