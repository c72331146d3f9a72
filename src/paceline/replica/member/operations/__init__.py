"""Running this node's actions, and reporting their results.

Begin with `execution`.
"""
