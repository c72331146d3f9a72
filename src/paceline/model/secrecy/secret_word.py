"""How a configuration names a parameter whose value `cibsecret` keeps out of it."""

SECRET_WORD = "lrm://"
"""What the value is in the configuration while a file of each node has the true one."""
