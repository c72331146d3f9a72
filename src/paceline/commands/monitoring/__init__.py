"""`monitoring`: what programs read of a node (`metrics`, `health`), and who may (`access`)."""
