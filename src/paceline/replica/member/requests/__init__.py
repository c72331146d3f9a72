"""The clients' requests, and their answers.

`pending_requests` holds them until `answering` can say what became of them.
"""
