"""The shell script that deletes Paceline's configuration, state and secrets from a node.

It is a script because it runs when Paceline's programs are gone. dpkg runs it for `apt purge`. rpm
and pip have no such step, so their removal leaves it at `PURGE_FILE` for the administrator to run.

Outside Paceline's own folders it deletes only files that say that Paceline wrote them, and
Corosync's files if the cluster was Paceline's. It starts nothing: one node alone cannot know
whether that is safe.
"""

from pathlib import Path

from paceline.adapters.host.installation import MANIFEST
from paceline.adapters.storage.durable_files import replace_file

PURGE_FILE = "/etc/paceline/purge.sh"
KEPT_BY_REMOVAL = (
    "Paceline's configuration, state and logs stay on this node, with its passwords and keys, and "
    "so do its drop-ins for services."
)

PURGE = rf"""state=/var/lib/paceline
copy=/var/lib/pacemaker/cib/cib.xml
has_systemd() {{ [ -d /run/systemd/system ]; }}
# is_on UNIT: it runs, or starts at boot.
is_on() {{ systemctl -q is-active "$1" 2>/dev/null || systemctl -q is-enabled "$1" 2>/dev/null; }}
turn_off() {{
    is_on "$1" || return 0
    ! has_systemd || systemctl stop "$1" || true
    if systemctl -q disable "$1" 2>/dev/null; then echo "Stopped and disabled $1."; fi
}}
# remove_marked TEXT FILE...: remove those whose first line has the text.
remove_marked() {{
    mark=$1
    shift
    for file; do
        [ -f "$file" ] && sed 1q "$file" | grep -qF "$mark" || continue
        rm -f "$file"
        case $file in *.service.d/*) rmdir "${{file%/*}}" 2>/dev/null || true ;; esac
    done
}}
# The units that services took over. Releases before 0.7.0 kept no record of them.
find_stopped_units() {{
    {{
        sed -n '/ disabled stopped$/!s/ .*//p' /etc/paceline/taken-over || true
        sed -n '/<primitive .*class="systemd"/s/.* type="\([^"]*\)".*/\1/p' $state/cib.xml
    }} 2>/dev/null | sort -u | while read -r unit; do
        case $unit in paceline-*) ;; *) is_on "$unit" || printf ' %s' "$unit" ;; esac
    done
}}
purge_corosync() {{
    if [ -e $copy.sig ] || is_on pacemaker.service; then
        echo "Kept Corosync and its key as they are, because Pacemaker has a cluster on this node."
        return 0
    fi
    # The removal was the last change to $state, which had the list of installed files.
    if [ /etc/corosync/corosync.conf -nt $state ]; then
        echo "Kept Corosync and its key, because it was configured after Paceline was removed."
        return 0
    fi
    for unit in corosync-qdevice.service corosync.service; do turn_off $unit; done
    rm -f /etc/corosync/corosync.conf /etc/corosync/authkey
    rm -rf /etc/corosync/qdevice/net/nssdb
}}
# empty FOLDER: a link may lead to a folder that other programs use too.
empty() {{
    [ -d "$1" ] || return 0
    target=$(readlink -f "$1")
    case ${{target##*/}} in
        *paceline*) find "$target" -xdev -mindepth 1 -delete || true ;;
        *) echo "Kept $target, to which $1 links. Delete Paceline's files there." ;;
    esac
}}
name_moved_folders() {{
    sed -nE 's/"//g; s/^PACELINE_(STATE|LOG)_DIR=//p' /etc/paceline/paceline.conf 2>/dev/null |
        while read -r folder; do
            [ ! -d "$folder" ] ||
                echo "Kept $folder, which paceline.conf named. Delete Paceline's files there."
        done
}}
purge_password() {{
    case $(getent shadow hacluster | cut -d: -f2) in '' | '!' | '!!' | '*' | '!*') return 0 ;; esac
    if is_on pcsd.service || is_on pacemaker.service; then
        echo "Kept the password of hacluster, because pcsd or Pacemaker is in use."
    else
        usermod --password '!' hacluster || true
    fi
}}
purge() {{
    if [ -e /{MANIFEST} ]; then
        echo "Paceline is installed on this node, so nothing was deleted." >&2
        return 1
    fi
    if has_systemd && systemctl -q is-active paceline.service paceline-remote.service; then
        echo "Paceline is running, so nothing was deleted. Stop it: systemctl stop paceline" >&2
        return 1
    fi
    ! has_systemd || systemctl stop paceline-api.service 2>/dev/null || true
    stopped=$(find_stopped_units)
    [ ! -e $state/cluster ] && [ ! -e $state/journal ] || purge_corosync
    if [ -L /etc/systemd/system/paceline.service.requires/sbd.service ]; then
        is_on pacemaker.service || turn_off sbd.service
    fi
    purge_password

    remove_marked "# Written by 'paceline service" /etc/systemd/system/*.service.d/*paceline*.conf \
        /etc/systemd/system/paceline-timer-*.target /etc/apache2/conf-enabled/paceline-status.conf \
        /etc/httpd/conf.d/paceline-status.conf /etc/nginx/conf.d/paceline-status.conf
    remove_marked '# Replaced by 00-paceline.conf' /etc/systemd/system/*.service.d/paceline.conf
    remove_marked '# Paceline: the key of one remote node' /etc/pacemaker/authkey
    rm -f /run/systemd/system/*.d/50-paceline.conf /var/run/postgresql/.paceline-*.pgpass
    # Links that have lost their unit: those of Paceline itself, and of its watchdog driver.
    find /etc/systemd/system -name 'paceline*.service' -xtype l -delete 2>/dev/null || true
    rm -f /etc/systemd/system/paceline.service.requires/sbd.service
    [ "$(readlink /etc/pacemaker/authkey)" != $state/cluster/remote-authkey ] ||
        rm -f /etc/pacemaker/authkey
    # Copies for programs that expect Pacemaker or pcsd.
    [ ! -e $copy.before-edits ] || [ -e $copy.sig ] || rm -f $copy
    rm -f $copy.before-edits $copy.not-taken
    ! grep -qs '"written_by":"paceline"' /var/lib/pcsd/known-hosts ||
        rm -f /var/lib/pcsd/known-hosts

    for folder in $state /var/log/paceline /var/cache/paceline /run/paceline; do
        empty $folder
        rmdir $folder 2>/dev/null || true
    done
    name_moved_folders
    rm -f /etc/paceline/paceline.conf /etc/paceline/taken-over {PURGE_FILE} \
        /var/log/paceline-patch.log /var/log/paceline-patch-run.log
    rmdir /etc/paceline /etc/systemd/system/paceline.service.requires 2>/dev/null || true
    ! has_systemd || systemctl daemon-reload || true

    echo "Deleted Paceline's configuration, state, logs, passwords, keys and drop-ins."
    echo "Kept the services' data and configuration, the account hacluster, and the rules of the"
    echo "firewall. Close Paceline's ports there if you opened them: 2224/tcp and 5405-5412/udp."
    for kept in $state/* /etc/paceline/* /etc/booth/*.key /etc/corosync/qnetd/nssdb \
        /etc/pacemaker/authkey /var/lib/pacemaker/cib/shadow.* \
        /etc/sysctl.d/90-nonlocal-bind.conf /etc/systemd/system/*paceline* \
        /usr/local/lib/paceline/recipes; do
        [ ! -e "$kept" ] || echo "Kept $kept. Delete it if you no longer need it."
    done
    if [ -n "$stopped" ]; then
        echo "The cluster ran these units, which are now stopped and disabled:$stopped"
        echo "To run one again: systemctl enable --now UNIT. If its data is on a shared disk or is"
        echo "replicated, do that on one node only, once the latest data is mounted there."
        echo "Do not start a unit here while the cluster still runs it on another node."
    fi
}}"""
"""Defines the function `purge`, which fails only if it refuses."""
PURGE_PROGRAM = f"#!/bin/sh\n# Delete what the removal of Paceline has kept.\n{PURGE}\npurge\n"
HOW_TO_PURGE = f"{KEPT_BY_REMOVAL} To delete them: sh {PURGE_FILE}"


def leave_purge_program() -> tuple[str, ...]:
    """Write the script, if this node has had Paceline. Return a line about it."""
    if not (path := Path(PURGE_FILE)).parent.is_dir():
        return ()
    replace_file(path, PURGE_PROGRAM.encode(), mode=0o700)
    return (HOW_TO_PURGE,)
