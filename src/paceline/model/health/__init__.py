"""What is wrong with a cluster: problems, the nodes' own reports, and alerts.

Begin with `problem`.
"""
