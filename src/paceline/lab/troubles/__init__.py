"""Everyday troubles under a web site, judged only by a client outside the cluster.

Begin with `rounds`.

    catalog   the troubles, their cures, and how long each may interrupt the client (pure)
    site      two nodes with systemd and Debian's server, their networks and power switch
    backend   an application with a limited number of workers, for the server to pass requests to
    client    asks for the page ten times a second, and keeps when it was served; also the crowd
    rounds    the run: cause a trouble, watch, cure it, and wait until the overview is green
"""
