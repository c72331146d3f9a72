"""The node service for other people's programs: the `site` that they ask, the `watch` that alerts.

What takes work is a command (`pcs monitoring ...`) in a process of its own, as for the page; here
its answers are kept for as long as they hold.
"""
