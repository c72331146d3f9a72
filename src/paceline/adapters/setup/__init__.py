"""What `paceline init` asks of a machine. Begin with `machine`.

`hardware` and `firewall` look at the machine itself. `plugs` and `web_plugs` ask fence devices.
`ssh` reaches a machine whose API service does not run yet.
"""
