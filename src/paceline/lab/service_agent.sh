#!/bin/sh
# ocf:lab:Service and ocf:lab:OtherService: a promotable service that is only a file.
#
# Like an IP address or a mount, the service is identified by the agent and its parameter `key`, not
# by the resource's id. A stop with another agent or another key leaves it running.
#
# Each action is logged outside the node, in /run/paceline-lab/agents.log. A line has: milliseconds,
# boot id, resource, event, service. The file /run/paceline-lab/misbehave/RESOURCE changes one action:
# `fail stop`, `hang stop`, `babble stop` (prints 100 MB), `missing monitor` (not installed),
# `hold stop` (until the file is gone), or `linger stop` (the same, and monitors say "not running").

lab=/run/paceline-lab
agent=${0##*/}
name=${OCF_RESOURCE_INSTANCE:-$agent}
service=$agent:${OCF_RESKEY_key:-$name}
state=/run/service/$service
action=${1:-}

log() {
    read -r boot <$lab/boot-id
    echo "$(date +%s%3N) $boot $name $1 $service" >>$lab/agents.log
}

misbehave() {
    [ -r "$lab/misbehave/$name" ] || return 0
    read -r how what <"$lab/misbehave/$name"
    [ "$what" = "$action" ] || return 0
    log "$how-$what"
    case $how in
        fail) exit 1 ;;
        missing) exit 5 ;;
        hang) exec sleep 3600 ;;
        babble) yes "$name babbles" | head -c 100000000 ;;
        linger) touch "$state.closing" && while [ -e "$lab/misbehave/$name" ]; do sleep 0.1; done ;;
        hold) while [ -e "$lab/misbehave/$name" ]; do sleep 0.1; done ;;
    esac
}

score() { # Sets the promotion score, if the resource is promotable.
    [ -z "${OCF_RESKEY_CRM_meta_promoted_max:-}" ] || crm_master -l reboot "$@"
}

metadata() {
    cat <<END
<?xml version="1.0"?>
<resource-agent name="$agent" version="1.0">
<version>1.1</version>
<longdesc lang="en">A service of a Paceline lab that is identified by its key and logs each action.</longdesc>
<shortdesc lang="en">Logs each action (lab only)</shortdesc>
<parameters>
<parameter name="key" unique="1" required="0">
<longdesc lang="en">Identifies the service on a node. The default is the resource's id.</longdesc>
<shortdesc lang="en">Name of the service</shortdesc>
<content type="string" default=""/>
</parameter>
<parameter name="home" unique="0" required="0">
<longdesc lang="en">A folder that must exist. Without it, each action says "not installed".</longdesc>
<shortdesc lang="en">Folder of the application</shortdesc>
<content type="string" default=""/>
</parameter>
</parameters>
<actions>
<action name="start" timeout="60s"/>
<action name="stop" timeout="60s"/>
<action name="promote" timeout="60s"/>
<action name="demote" timeout="60s"/>
<action name="monitor" timeout="60s" interval="10s" depth="0"/>
<action name="meta-data" timeout="5s"/>
<action name="validate-all" timeout="5s"/>
</actions>
</resource-agent>
END
}

case $action in
    meta-data | validate-all) ;;
    *) [ -d "${OCF_RESKEY_home:-/}" ] || exit 5 ;;
esac

case $action in
    meta-data) metadata ;;
    validate-all) ;;
    start | migrate_from)
        [ ! -e "$state" ] || exit 0
        log starting
        misbehave
        mkdir -p /run/service && echo unpromoted >"$state" || exit 1
        score -v 5
        log started
        ;;
    stop | migrate_to)
        log stopping
        misbehave
        rm -f "$state" "$state.closing"
        log stopped
        score -D
        exit 0
        ;;
    promote)
        [ -e "$state" ] || exit 7
        log promoting
        misbehave
        echo promoted >"$state"
        score -v 10
        log promoted
        ;;
    demote)
        [ -e "$state" ] || exit 7
        log demoting
        # First, as real agents do: the new score causes a new plan while the demotion runs.
        score -v 5
        misbehave
        echo unpromoted >"$state"
        log demoted
        ;;
    monitor)
        misbehave
        [ ! -e "$state.closing" ] || exit 7
        [ -e "$state" ] || { log absent; exit 7; }
        read -r role <"$state"
        [ "$role" != promoted ] || exit 8
        ;;
    die) # Not an OCF action: the service crashes.
        [ ! -e "$state" ] || { rm "$state" && log stopped; }
        ;;
    *) exit 3 ;;
esac
