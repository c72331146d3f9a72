"""Port 3121: the lines between members and remote nodes."""
