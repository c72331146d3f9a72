"""How a configuration names a value that is kept out of it, by `cibsecret` or by an export."""

SECRET_WORD = "lrm://"
"""What the value is in the configuration while a file of each node has the true one."""

PLACEHOLDER = "SECRET-NOT-EXPORTED"
"""What `cluster export` writes for a secret. `cluster apply` keeps the present value for it."""
