"""Feed a hardware watchdog for as long as the daemon allows.

Begin with `feeder`, the daemon's side. It sends deadlines to a `worker` process, which has the
`device` open. So has a second process, because the last close would feed it (`holders`).
`inventory` finds the machine's devices without opening them. `reset_record` writes down why the
machine is about to be reset, and `last_reset` reads that after the boot.
"""
