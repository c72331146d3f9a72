"""The API service, `paceline-api`: everything that listens. It takes the place of pcsd.

Begin with `main`. `command_server` runs the command line's requests from a unix socket, and
`quick_calls` answers the tools' launcher. Two `parts` have a process while they are needed:
`watching` runs the alerts and checks, and `https` has `server` answer on port 2224:

    node_calls   calls from other nodes
    web          the web UI
    monitoring   metrics, health checks and events
    pcsd         pcsd's protocol, for pcs on other machines and for Ansible
"""
