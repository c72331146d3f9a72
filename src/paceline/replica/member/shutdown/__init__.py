"""How this member leaves the cluster, and when it must stay."""
