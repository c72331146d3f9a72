"""The README's pair, judged by what its clients get (`sim --pair`, `./dev regress`).

    seed --drawing--> History --world--> Record --judge--> Harms

These know nothing of the product, so every release gets the same faults and the same judge:

history      a set-up and its faults, as plain data
drawing      the history of a seed
shrinking    a simpler history with the same harm
record       what could be seen of a run from outside
judge        counts the harm
comparing    the stories in which one release does more harm than another

These run the product:

world        sets the pair up, and plays a history
clusters     what `init` configures
site         the machines and networks, and what each fault does to them
web          the web servers and their clients
host         the operating system, as `service add` and `service verify` see it
console      runs real commands
node, life   start the next four with each daemon
checks       drives `services.watch`
examiner     decides when `service verify` runs
hooks        drives `services.hooks`
restarter    drives `replica.member.engine_crashes`

`basic` is a smaller pair under the invariants of the cluster simulator.
"""
