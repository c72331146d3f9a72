"""Which files belong to a service (`scope`), and what a sync does with each (`merge`)."""
