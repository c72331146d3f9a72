"""End-to-end checks: `configured` reads them, and `results` adds up what the nodes found."""
