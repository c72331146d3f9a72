#!/bin/bash
# A machine's /dev/watchdog, outside of its kernel: it counts on when that hangs or panics.
#
# The kernel starts it when the device is opened, waits for a line, and writes one for each feeding
# (arch/um/drivers/harddog_user.c). The program of uml-utilities, whose place this takes, asks the
# kernel to halt, which a hung one does not hear.
seconds=10
trap '' TERM
echo
while read -r -t $seconds; ended=$?; [ $ended = 0 ]; do :; done
if [ $ended -le 128 ]; then
    # The input ended: the device was closed, which disarms it, or the kernel is gone.
    sleep 1
    ! kill -0 $PPID 2>/dev/null || exit 0
fi
kill -INT 1
