#!/bin/sh
# Installs what Paceline and its lab need from the distribution, if something is missing.
# Starts no service of this machine, now or at its next boot. `sh tools/install-packages.sh --check`
# only says what is missing, `--tests` also installs what `./dev test` needs, `--large` more programs for tests,
# `--machines` what nodes with kernels of their own and their tests need, `--more-machines` their long tests,
# `--extra` the tests that only `./dev test --everything` runs.
# `--demo` installs the BMCs of `./dev demo`, and `--spin` the model checker of `./dev specification`.
# `--pacemaker` and `--alternatives` install what the benchmarks compare Paceline with.
# Several of these may be given, and are installed together.
set -eu

PATH=$PATH:/usr/sbin:/sbin
agents=/usr/lib/ocf/resource.d/heartbeat
policy=/usr/sbin/policy-rc.d
saved=$policy.before-paceline
unpacked=/usr/local/lib/pacemaker-remote
alternatives=/usr/local/lib/paceline-alternatives
wordpress=/usr/local/lib/paceline-wordpress

have() { command -v "$1" >/dev/null 2>&1; }
# Debian has dnf too, once the tests of the repository have installed it.
is_dnf_system() { have dnf && ! have apt-get; }
say() { printf '%s\n' "$*"; }
fail() { printf 'Error: %s\n' "$1" >&2; shift; for line in "$@"; do printf '%s\n' "$line" >&2; done; exit 1; }

# What is needed: a test, the package on apt systems, the package on dnf systems, the reason.
missing() {
    have corosync || say corosync corosync "the cluster's messages, membership and quorum"
    [ -x $agents/IPaddr2 ] && [ -x $agents/Filesystem ] && [ -x $agents/apache ] ||
        say resource-agents resource-agents "what starts, stops and watches services"
    have modprobe || say kmod kmod "resource agents call modprobe"
    have ip || say iproute2 iproute "addresses and the lab's networks"
    have bwrap || say bubblewrap bubblewrap "the lab's nodes"
    have newuidmap || say uidmap shadow-utils "the lab as an ordinary user"
    have nft || say nftables nftables "the lab's cuts and losses"
    have apache2 || have httpd || say apache2-bin httpd "the web server of the walk-through"
    have ping || say iputils-ping iputils "the client looks whether an address answers"
    have curl || say curl curl "the web server's agent asks it for its status"
    have unshare && have setsid && have losetup || say util-linux util-linux "namespaces"
    have mount || say mount util-linux "the lab's disks"
    have mkfs.ext4 || say e2fsprogs e2fsprogs "the disk that the lab's nodes share"
    have chpasswd || say passwd shadow-utils "the password of hacluster"
    have pgrep || say procps procps-ng "resource agents look for processes"
    have fuser || say psmisc psmisc "resource agents look for users of a file system"
    have python3 || say python3 python3 "Paceline is written in it"
    # ./dev prefers the distribution's Python, if that is recent enough.
    python=python3
    ! /usr/bin/python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null || python=/usr/bin/python3
    [ -x .venv/bin/python ] || $python -c 'import ensurepip, venv' 2>/dev/null ||
        say python3-venv python3 "the Python environment in .venv"
}

missing_remoted() {
    [ -x $unpacked/usr/sbin/pacemaker-remoted ] || is_dnf_system ||
        say pacemaker-remote - "Pacemaker's service for remote nodes, unpacked in $unpacked"
}

missing_wordpress() {
    [ -d $wordpress ] || say wordpress - "the guide's site, with Apache, PHP, certbot and a test CA, unpacked in $wordpress"
}

# What `./dev test` looks at the page with (`--browser`). Ubuntu has it as a snap only, which tests cannot steer.
missing_browser() {
    have certutil || say libnss3-tools nss-tools "it makes the browser trust a test's CA"
    case $(command -v chromium || true) in "" | /snap/*) ;; *) return 0 ;; esac
    if ! have chromium && grep -qsx ID=debian /etc/os-release; then
        say chromium - "the page is tested in a real browser"
    else
        say "The page's tests in a browser are skipped: they need chromium, and not as a snap." >&2
    fi
}

# What installs and runs the checks of the web UI's JavaScript (`--web-tools`). Paceline itself needs no Node.js.
missing_web_tools() {
    have npm || say npm npm "it installs the linter, the type checker and axe-core for the web UI"
}

missing_compiler() {
    have cc || say gcc gcc "some tests compile small C programs"
    [ -e /usr/include/stdio.h ] || say libc6-dev glibc-devel "their headers"
}

missing_spin() {
    missing_compiler
    have spin || say spin spin "it checks the protocol's specification"
}

# What `./dev demo` needs for the README's commands (`--demo`).
missing_demo() {
    have ipmi_sim || have dnf || say openipmi - "the BMCs of the demo's nodes"
    have ipmitool || say ipmitool ipmitool "the fence agent calls it"
    have fence_ipmilan || say fence-agents-ipmilan fence-agents-ipmilan "the fence agent for them"
}

# What `./dev test` needs (`--tests`).
missing_tests() {
    missing_browser
    missing_programs
    [ -x /lib/systemd/systemd ] || say systemd systemd "the services of some lab nodes"
    have dbus-daemon || say dbus dbus-daemon "the daemon talks to systemd through it"
    have drbdadm || is_dnf_system || say drbd-utils - "service add reads the metadata of its agent"
}

# The servers and fence agents that its tests on real nodes use.
missing_programs() {
    missing_compiler
    have nginx || say nginx-light nginx "a web server as a resource"
    have ipmi_sim || is_dnf_system || say openipmi - "the BMCs of the guide's cluster"
    have ipmitool || say ipmitool ipmitool "its fence agent calls it"
    have fence_ipmilan || say fence-agents fence-agents-all "the fence agents that the guide names"
    missing_witness
    [ -n "$(find /usr/lib /usr/lib64 -maxdepth 3 -name libfaketimeMT.so.1 2>/dev/null)" ] || is_dnf_system ||
        say libfaketime - "it stops the clock of a paused node"
    have sshd || say openssh-server openssh-server "paceline init and fence_virsh log in with ssh"
    ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1 || have initdb ||
        say postgresql postgresql-server "a replicated database as a resource"
    [ -x $agents/pgsqlms ] || is_dnf_system || say resource-agents-paf - "the PAF agent for it (it needs pacemaker)"
}

# What `./dev test --all` tries Paceline with, in the same form.
missing_large() {
    missing_programs
    missing_remoted
    have crm || say crmsh crmsh "its command line, over our tools"
    [ -d /usr/lib/python3/dist-packages/pcs ] || is_dnf_system || say pcs pcs "its command line, over our tools"
    [ -d /usr/lib/python3/dist-packages/ansible_collections ] || is_dnf_system ||
        say ansible ansible "playbooks that make a cluster"
    have ha_cluster_exporter || is_dnf_system ||
        say prometheus-hacluster-exporter - "metrics of a cluster, over our tools"
    have stonith || is_dnf_system || say cluster-glue - "Linux-HA's fence plug-ins"
    have redis-server || say redis-server redis "a replicated store as a resource"
    have unbound || say unbound unbound "the guide's resolver"
    have host || say bind9-host bind-utils "its check and its client"
    have haproxy || say haproxy haproxy "the guide's load balancer"
}

# What `./dev machines` and `./dev test --machines` need. Only Debian and Ubuntu have the kernel.
missing_machines() {
    missing_compiler
    have linux.uml || say user-mode-linux - "a machine's kernel"
    have uml_watchdog || say uml-utilities - "the place of a machine's watchdog"
    [ -x /lib/systemd/systemd ] || say systemd - "a machine's services"
    have udevadm || say udev - "a machine's devices"
    have dbus-daemon || say dbus - "how programs speak to systemd"
    have ipmi_sim || say openipmi - "a machine's power switch"
    have ipmitool || say ipmitool - "the fence agent speaks by it"
    have fence_ipmilan || say fence-agents - "what switches machines off"
    [ -x ${agents%/*}/pacemaker/Stateful ] || say pacemaker-resource-agents - "the agents ocf:pacemaker:*"
    have redis-server || say redis-server - "a replicated store as a resource"
    ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1 || say postgresql - "a database as a resource"
    have pgbackrest || say pgbackrest - "its WAL archive and backups"
    have sshd || say openssh-server - "paceline init logs in with ssh"
    have sbd || say sbd - "fencing by a shared disk"
    have targetcli || say targetcli-fb - "a disk with reservations that a machine serves"
    have iscsiadm || say open-iscsi - "the nodes' end of it"
    have sg_persist || say sg3-utils - "fence_scsi speaks by it"
    have drbdadm || say drbd-utils - "a disk that is copied"
    have dlm_controld || say dlm-controld - "locks for a disk that all write to"
    have mkfs.gfs2 || say gfs2-utils - "its file system"
    have rpmbuild || say rpm - "the package for RHEL and Fedora"
}

# What `./dev test --machines --long` needs.
missing_more_machines() {
    missing_machines
    [ -x /usr/lib/pacemaker/pacemaker-controld ] || say pacemaker - "the cluster that is adopted"
    have crm_mon || say pacemaker-cli-utils - "its tools"
    [ -d /usr/lib/python3/dist-packages/pcs ] || say pcs - "its command line"
    [ -x ${agents%/*}/pacemaker/booth-site ] || say booth-pacemaker - "tickets between sites"
    have podman || say podman - "the containers of bundles"
    have crun || say crun - "podman runs them by it"
    have dockerd || say docker.io - "the other engine for them"
    have iptables-legacy || say iptables - "their ports"
    have vgcreate || say lvm2 - "the volume below an NFS server"
    have mkfs.xfs || say xfsprogs - "its file system"
    have exportfs || say nfs-kernel-server - "an NFS server as a resource"
    have haproxy || say haproxy - "a load balancer as a resource"
    have mariadbd || say mariadb-server - "a Galera cluster as a resource"
    have bc || say bc - "MariaDB's agent compares positions with it"
    have rsync || say rsync - "Galera copies its state by it"
    have busybox || say busybox-static - "the web server in their image"
    missing_wordpress
    have sfdisk || say fdisk - "the partitions of its two DRBD disks"
    missing_remoted
}

# What only `./dev test --everything` needs. None of these has a service.
missing_extra() {
    missing_wordpress
    have mmdebstrap || say mmdebstrap - "the root file systems of Debian 13"
    have gpg || say gnupg - "it signs the package repository"
    have apt-ftparchive || say apt-utils - "the repository's index for apt"
    have createrepo_c || say createrepo-c - "its index for dnf"
    have dnf || say dnf - "it installs from that repository"
    have libvirtd || say libvirt-daemon - "a hypervisor that fences its guests"
    have virsh || say libvirt-clients - "fence_virsh calls it"
    have qemu-system-x86_64 || say qemu-system-x86 - "its guests"
    have qemu-system-aarch64 || say qemu-system-arm - "a node with an ARM64 kernel"
    have aarch64-linux-gnu-strip || say binutils-aarch64-linux-gnu - "it strips the libraries in that node's package"
    have cpio || say cpio - "that node's initramfs"
}

# What `./dev bench failover`, `scale` and `cli` need.
missing_pacemaker() {
    [ -x /usr/lib/pacemaker/pacemaker-controld ] || say pacemaker - "the benchmarks compare with it"
    have crm_mon || say pacemaker-cli-utils - "its tools"
    [ -d /usr/lib/python3/dist-packages/pcs ] || say pcs - "its command line"
    missing_bmcs
}

# What `./dev bench keepalived`, `resolver` and `patroni` need.
missing_alternatives() {
    ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1 || say postgresql - "the database that fails over"
    [ -d $alternatives ] || say alternatives - "keepalived, Patroni and etcd, unpacked in $alternatives"
    [ ! -d $alternatives ] || [ -d $alternatives-dns ] || say alternatives - "Unbound and dig, unpacked in $alternatives-dns"
    have rsync || say rsync - "what the sync of files is compared with"
    missing_bmcs
    missing_witness
}

missing_witness() {
    have corosync-qnetd || say corosync-qnetd corosync-qnetd "a witness for two nodes"
    have corosync-qdevice || say corosync-qdevice corosync-qdevice "the nodes' end of it"
}

missing_bmcs() {
    have ipmi_sim || say openipmi - "the BMCs of the lab's nodes"
    have ipmitool || say ipmitool - "the fence agent calls it"
    have fence_ipmilan || say fence-agents - "the fence agent for them"
}

# The lists that were asked for, by the names of their functions.
lists=missing
wanted() { for list in $lists; do $list; done | awk '!seen[$1]++'; }

# The lines of `missing`, one field of each, once.
packages() { printf '%s\n' "$1" | awk -v field="$2" 'NF && !seen[$field]++ { printf "%s ", $field }'; }

as_root() {
    if [ "$(id -u)" = 0 ]; then "$@"
    elif have sudo; then sudo "$@"
    else fail "packages are missing and there is no sudo" "Run this as root: sh tools/install-packages.sh"
    fi
}

# Runs as root: install with a guard that keeps package scripts from starting services.
install_with_apt() {
    umask 022 # sudo keeps the caller's, and what is unpacked here is for all users.
    [ -e $saved ] || [ ! -e $policy ] || mv $policy $saved
    trap 'rm -f $policy; [ ! -e $saved ] || mv $saved $policy' EXIT
    # End there and then: what follows would install without the guard.
    trap 'exit 130' INT
    trap 'exit 143' TERM
    printf '#!/bin/sh\nexit 101\n' >$policy
    chmod 755 $policy
    export DEBIAN_FRONTEND=noninteractive
    is_known "$1" || apt-get update -q
    # Some releases split the agents and know no whole.
    if ! is_known resource-agents && is_known resource-agents-base; then
        # shellcheck disable=SC2046
        set -- $(say "$@" | sed 's/\bresource-agents\b/resource-agents-base resource-agents-extra/')
    fi
    # Only newer releases have a package for each fence agent.
    case " $* " in *" fence-agents-ipmilan "*)
        # shellcheck disable=SC2046
        is_known fence-agents-ipmilan || set -- $(say "$@" | sed 's/\bfence-agents-ipmilan\b/fence-agents/') ;;
    esac
    case " $* " in *" pacemaker-remote "*)
        unpack_remoted || { apt-get update -q && unpack_remoted; }
        # shellcheck disable=SC2046
        set -- $(printf '%s\n' "$@" | grep -vx pacemaker-remote) ;;
    esac
    case " $* " in *" alternatives "*)
        unpack_alternatives || { apt-get update -q && unpack_alternatives; }
        # shellcheck disable=SC2046
        set -- $(printf '%s\n' "$@" | grep -vx alternatives) ;;
    esac
    case " $* " in *" wordpress "*)
        unpack_wordpress || { apt-get update -q && unpack_wordpress; }
        # shellcheck disable=SC2046
        set -- $(printf '%s\n' "$@" | grep -vx wordpress) ;;
    esac
    before=$(enabled $(services "$@"))
    apt_install "$@" || { apt-get update -q && apt_install "$@"; }
    # Enabled by their packages: they would start at the next boot.
    for service in $(enabled $(services "$@")); do
        case " $before " in *" $service "*) ;; *) systemctl --quiet disable "$service" || true ;; esac
    done
}

# Installing pacemaker-remote would remove pacemaker: it is unpacked aside, with the tools that its
# agents call, and only their libraries and schemas are installed.
unpack_remoted() (
    set -- pacemaker pacemaker-cli-utils pacemaker-remote # crm_node is in the first
    folder=$(mktemp -d)
    trap 'rm -rf "$folder"' EXIT
    # shellcheck disable=SC2046
    apt_install --no-upgrade pacemaker-common pacemaker-resource-agents \
        $(LC_ALL=C apt-cache depends "$@" | awk '$1 == "Depends:" && $2 ~ /^lib/ { print $2 }') &&
        cd "$folder" && chown _apt . && apt-get download -q "$@" &&
        for package in "$@"; do dpkg-deb -x "$package"_*.deb $unpacked || return; done
)

unpack_alternatives() {
    [ -d $alternatives ] || unpack_aside $alternatives keepalived patroni python3-etcd etcd-server || return
    [ -d $alternatives-dns ] || unpack_aside $alternatives-dns unbound bind9-dnsutils
}

unpack_wordpress() {
    unpack_aside $wordpress wordpress wordpress-theme-twentytwentythree apache2 libapache2-mod-php certbot pebble
}

# Unpacks packages in a folder, with the dependencies that this machine lacks, so that they add no
# service, no account and no Python module to it.
unpack_aside() (
    target=$1
    shift
    folder=$(mktemp -d)
    trap 'rm -rf "$folder" "$target.new"' EXIT
    lacking=$(LC_ALL=C apt-get install -s --no-install-recommends "$@" | awk '$1 == "Inst" { print $2 }')
    # shellcheck disable=SC2046,SC2086
    cd "$folder" && chown _apt . && apt-get download -q $(printf '%s\n' "$@" $lacking | sort -u) &&
        for package in *.deb; do dpkg-deb -x "$package" "$target.new" || return; done &&
        mv "$target.new" "$target"
)

# Those of the services that start at boot, in one line.
enabled() {
    have systemctl || return 0
    for service in "$@"; do
        ! systemctl --quiet is-enabled "$service" 2>/dev/null || printf '%s ' "$service"
    done
}

# The services that these packages bring.
services() {
    for package in "$@"; do
        case $package in
            corosync | corosync-qnetd | corosync-qdevice) say "$package" ;;
            pcs) say pcsd pcsd-ruby pacemaker corosync ;;
            crmsh | pacemaker | resource-agents-paf) say pacemaker corosync ;;
            booth-pacemaker) say booth booth-arbitrator pacemaker ;;
            openipmi | sbd) say "$package" ;;
            openssh-server) say ssh ssh.socket ;;
            ipmitool) say ipmievd ;;
            uml-utilities) say uml-utilities ;;
            targetcli-fb) say rtslib-fb-targetctl targetclid targetclid.socket ;;
            open-iscsi) say open-iscsi iscsid iscsid.socket ;;
            podman) say podman podman.socket podman-restart podman-auto-update podman-auto-update.timer ;;
            docker.io) say docker docker.socket containerd ;;
            drbd-utils) say drbd ;;
            dlm-controld) say dlm ;;
            prometheus-hacluster-exporter) say ha_cluster_exporter ;;
            nfs-kernel-server) say nfs-server nfs-blkmap nfs-client.target rpcbind rpcbind.socket ;;
            mariadb-server) say mariadb mariadb.socket ;;
            haproxy) say haproxy ;;
            unbound) say unbound unbound-resolvconf ;;
            nginx-light) say nginx ;;
            redis-server | postgresql) say "$package" ;;
        esac
    done
}

is_known() { apt-cache show "$1" >/dev/null 2>&1; }

apt_install() {
    apt-get install -q -y --no-install-recommends -o DPkg::Lock::Timeout=120 \
        -o Dpkg::Use-Pty=0 "$@"
}

main() {
    lines=$(wanted)
    [ -n "$lines" ] || return 0
    say "Missing on this machine:"
    printf '%s\n' "$lines" | awk '{ name = $1; $1 = $2 = ""; sub(/^ +/, ""); printf "  %-18s %s\n", name, $0 }'
    [ "${1:-}" != --check ] || return 1
    if have apt-get; then
        list=$(packages "$lines" 1)
        say "Installing with apt-get (no service of this machine is started) ..."
        # shellcheck disable=SC2086
        as_root sh "$0" --install-with-apt $list ||
            fail "could not install: $list" "Try by hand: sudo apt-get update && sudo apt-get install --no-install-recommends $list"
    elif have dnf; then
        list=$(packages "$lines" 2)
        case " $list" in *" - "*) fail "machines need the packages of Debian or Ubuntu" ;; esac
        say "Installing with dnf (this way is untested) ..."
        # shellcheck disable=SC2086
        as_root dnf install -y --setopt=install_weak_deps=False $list ||
            fail "could not install: $list" "The cluster packages are in the HighAvailability repository; enable it, then: sudo dnf install $list"
    else
        fail "neither apt-get nor dnf is here" "Install by hand: $(packages "$lines" 1)"
    fi
    lines=$(wanted)
    [ -z "$lines" ] || fail "still missing after installation: $(packages "$lines" 1)" \
        "Try by hand: sudo apt-get install $(packages "$lines" 1)"
}

case ${1:-} in
    --install-with-apt) shift; install_with_apt "$@" ;;
    *) while :; do
           case ${1:-} in
               --demo | --spin | --tests | --browser | --web-tools | --large | --machines | --more-machines | --extra | --pacemaker | --alternatives)
                   lists="$lists missing_$(say "${1#--}" | tr - _)"; shift ;;
               *) break ;;
           esac
       done
       main "$@"
       python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))' ||
           fail "Python 3.11 or later is needed, this machine's python3 is older" \
               "Debian 12, Ubuntu 24.04 and later have it." ;;
esac
