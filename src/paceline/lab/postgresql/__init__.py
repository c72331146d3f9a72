"""A campaign against `paceline service add postgresql` on real nodes. Begin with `main`.

main        the command, and the rounds: inject a fault, wait for recovery, judge
faults      the steps, drawn from the seed; power cuts, partitions and switchovers
chores      an administrator's actions and mistakes
power_cuts  power cuts of all nodes, and within a promotion, a rewind or a base backup
full_disks  full disks on the primary, on a standby and on all nodes
tripwire    runs in a node, and stops PostgreSQL in the middle of those
witness_faults  the loss of the witness, alone or with a node, and of the switch
pauses      pauses of a node with its watchdog
database    the service in a lab, and the clients that write to it and watch every server
judge       lost commits and simultaneous primaries, from what the servers said (pure)
"""
