#!/bin/bash
# A machine's /dev/watchdog, outside of its kernel: it counts on when that hangs or panics,
# and stands still while the machine is paused.
#
# The kernel starts it when the device is opened, waits for a line, and writes one for each feeding
# (arch/um/drivers/harddog_user.c). The program of uml-utilities, whose place this takes, asks the
# kernel to halt, which a hung one does not hear.
tick=0.5 ticks=20
trap '' TERM
echo
left=$ticks
while [ $left -gt 0 ]; do
    read -r -t $tick
    ended=$?
    if [ $ended = 0 ]; then left=$ticks
    elif [ $ended -le 128 ]; then break
    elif [ ! -e /run/paceline-lab/paused ]; then left=$((left - 1))
    fi
done
if [ $ended -le 128 ]; then
    # The input ended: the device was closed, which disarms it, or the kernel is gone.
    sleep 1
    ! kill -0 $PPID 2>/dev/null || exit 0
fi
kill -INT 1
