"""When the coordinator plans, and which plans it may send.

Begin with `coordinator`.
"""
