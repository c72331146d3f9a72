#!/bin/sh
# A machine's first program: lays its disk over the host's files, and hands over to systemd.
set -e
export PATH=/usr/sbin:/usr/bin:/sbin:/bin
parts=${0%/*}
modules=/usr/lib/uml/modules/$(uname -r)

# In an ordinary user's lab the host's files are nobody's, and a setuid program would run as him.
setuid=suid
[ -O /bin/mount ] || { setuid=nosuid; setpriv --no-new-privs mount -o remount,bind,ro,nosuid / /; }

insmod "$modules"/kernel/fs/overlayfs/overlay.ko*
mount -n -t ext4 -o noatime /dev/ubda /media
mkdir -p /media/written /media/work /media/root
mount -n -t overlay -o $setuid,lowerdir=/,upperdir=/media/written,workdir=/media/work root /media/root
cd /media/root
mount -n -t proc proc proc
mount -n -t tmpfs -o mode=755 run run
mkdir -p run/paceline-lab ".$parts" lib/modules
mount -n -t hostfs -o /run/paceline-lab lab run/paceline-lab
mount -n -t hostfs -o "ro,$parts" parts ".$parts"
[ -e "lib/modules/${modules##*/}" ] || ln -s "$modules" lib/modules/
pivot_root . media
umount -n -l /media

ip netns add lab
ip -batch "$parts/cards"
ip -n lab -batch "$parts/line"
[ ! -e /run/paceline-lab/faults.sh ] || sh /run/paceline-lab/faults.sh
exec /lib/systemd/systemd --unit=multi-user.target --show-status=error
