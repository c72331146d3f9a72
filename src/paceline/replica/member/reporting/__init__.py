"""What this member tells clients, the log and the history.

`status` builds the answer to a client, and `history_feed` feeds the history.
"""
