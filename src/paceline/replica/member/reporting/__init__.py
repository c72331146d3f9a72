"""What this member tells clients, the log and the history."""
