"""The clients' requests, and their answers."""
