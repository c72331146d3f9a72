"""Choose, check, configure and test fencing. Begin with `choice`.

Each method is a function from a `Site` to a `FencingPlan` (`plan`). It asks its questions and makes
its checks, and changes nothing.

    power     IPMI, Redfish, VMware, libvirt and Proxmox: `kinds` has what differs between them,
              and `matching` finds each node's plug
    sbd       shared disks and watchdogs
    watchdog  watchdogs alone
    fallback  watchdogs behind BMCs
    testing   the real test
"""
