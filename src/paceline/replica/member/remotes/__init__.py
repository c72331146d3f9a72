"""This member's connections to remote nodes.

`remote_links` keeps them, and `remote_results` reports what those nodes did.
"""
