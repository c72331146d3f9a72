"""Which files belong to a service (`scope`), and what a sync does with each (`merge`).

`protection` says what of that needs the user's consent.
"""
