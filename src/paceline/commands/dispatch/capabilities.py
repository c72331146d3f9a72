"""What `pcs --version --full` lists: names by which programs ask what this pcs can do.

They are pcs's own. Each stands at the command that makes it true here (with the option, if it is
one): what has no such command is not listed, so that nobody counts on it.
"""

from collections.abc import Mapping

CAPABILITIES: Mapping[str, str] = {
    "acl enable": "pcmk.acl.enable-disable",
    "acl group create": "pcmk.acl.group",
    "acl role create": "pcmk.acl.role pcmk.acl.role.create-with-permissions",
    "acl user create": "pcmk.acl.user",
    "alert config --output-format": "pcmk.alert.config.output-formats",
    "alert create": "pcmk.alert",
    "booth setup": "booth",
    "cluster auth": "pcs.auth.client.cluster",
    "cluster authkey corosync": "corosync.authkey.update",
    "cluster cib": "pcmk.cib.get pcmk.cib.get.scope pcmk.cib.roles.promoted-unpromoted "
    "pcs.cfg-in-file.cib",
    "cluster cib-push": "pcmk.cib.set",
    "cluster config show": "corosync.config.get corosync.config.get.struct",
    "cluster config update": "corosync.config.update corosync.totem.block_unlisted_ips",
    "cluster config uuid generate": "cluster.config.uuid",
    "cluster destroy": "cluster.destroy",
    "cluster destroy --all": "cluster.destroy.all",
    "cluster edit": "pcmk.cib.edit",
    "cluster kill": "node.kill",
    "cluster link add": "corosync.link.add",
    "cluster link remove": "corosync.link.remove corosync.link.remove.list",
    "cluster link update": "corosync.link.update",
    "cluster node add": "node.add node.add.separated-name-and-address",
    "cluster node add --enable": "node.add.enable",
    "cluster node add --start": "node.add.start",
    "cluster node add --wait": "node.add.start.wait",
    "cluster node add-guest": "node.guest",
    "cluster node add-remote": "node.remote node.remote.onfail-demote",
    "cluster node clear": "node.remove-from-caches",
    "cluster node remove": "node.remove node.remove.list",
    "cluster reload corosync": "corosync.config.reload",
    "cluster report": "cluster.report",
    "cluster setup": "cluster.create cluster.create.local "
    "cluster.create.separated-name-and-address cluster.create.transport.knet "
    "cluster.create.transport.udp-udpu cluster.create.transport.udp-udpu.no-rrp",
    "cluster setup --enable": "cluster.create.enable",
    "cluster setup --no-keys-sync": "cluster.create.no-keys-sync",
    "cluster setup --start": "cluster.create.start",
    "cluster setup --wait": "cluster.create.start.wait",
    "cluster start": "node.start-stop-enable-disable node.start-stop-enable-disable.list",
    "cluster start --all": "node.start-stop-enable-disable.all",
    "cluster start --wait": "node.start-stop-enable-disable.start-wait",
    "cluster sync": "corosync.config.sync-to-local-cluster",
    "cluster uidgid add": "corosync.uidgid",
    "cluster verify": "cluster.verify",
    "config backup": "cluster.config.backup-local",
    "config checkpoint diff": "pcmk.cib.checkpoints.diff",
    "config checkpoint list": "pcmk.cib.checkpoints",
    "config restore": "cluster.config.restore-cluster",
    "config restore --local": "cluster.config.restore-local",
    "constraint colocation add": "pcmk.constraint.colocation.simple "
    "pcmk.constraint.colocation.simple.options",
    "constraint colocation set": "pcmk.constraint.colocation.set "
    "pcmk.constraint.colocation.set.options",
    "constraint config --all": "pcmk.constraint.hide-expired",
    "constraint config --output-format": "pcmk.constraint.config.output-formats",
    "constraint location": "pcmk.constraint.location.simple pcmk.constraint.location.simple.rule "
    "pcmk.constraint.location.simple.resource-regexp pcmk.constraint.location.simple.rule.options "
    "pcmk.constraint.location.simple.rule.node-attr-type-number",
    "constraint location add": "pcmk.constraint.location.simple.options",
    "constraint order": "pcmk.constraint.order.simple pcmk.constraint.order.simple.options",
    "constraint order set": "pcmk.constraint.order.set pcmk.constraint.order.set.options",
    "constraint ticket add": "pcmk.constraint.ticket.simple "
    "pcmk.constraint.ticket.simple.constraint-id",
    "constraint ticket set": "pcmk.constraint.ticket.set pcmk.constraint.ticket.set.options",
    "dr set-recovery-site": "pcs.disaster-recovery.essentials",
    "host auth": "pcs.auth.client pcs.auth.separated-name-and-address",
    "host auth --request-timeout": "pcs.request-timeout",
    "host auth --token": "pcs.auth.client.token",
    "host deauth": "pcs.auth.deauth-client",
    "node attribute": "node.attributes node.attributes.set-list-for-node",
    "node attribute --output-format": "node.attributes.output-formats",
    "node maintenance": "node.maintenance node.maintenance.list",
    "node maintenance --all": "node.maintenance.all",
    "node maintenance --wait": "node.maintenance.wait",
    "node standby": "node.standby node.standby.list",
    "node standby --all": "node.standby.all",
    "node standby --wait": "node.standby.wait",
    "node utilization": "node.utilization node.utilization.set-list-for-node",
    "node utilization --output-format": "node.utilization.output-formats",
    "pcsd accept_token": "pcs.auth.server.token",
    "pcsd certkey": "pcs.daemon-ssl-cert.set",
    "pcsd deauth": "pcs.auth.deauth-server",
    "pcsd sync-certificates": "pcs.daemon-ssl-cert.sync-to-local-cluster",
    "property config --output-format": "pcmk.properties.cluster.config.output-formats",
    "property set": "pcmk.properties.cluster",
    "qdevice setup": "corosync.qdevice corosync.qdevice.model.net",
    "quorum device add": "corosync.quorum.device corosync.quorum.device.heuristics "
    "corosync.quorum.device.model.net",
    "quorum expected-votes": "corosync.quorum.set-expected-votes-runtime",
    "quorum unblock": "corosync.quorum.unblock",
    "quorum update": "corosync.quorum",
    "resource ban": "pcmk.resource.ban-move-clear",
    "resource bundle create": "pcmk.resource.bundle pcmk.resource.create.in-existing-bundle "
    "pcmk.resource.bundle.container-docker pcmk.resource.bundle.container-docker.promoted-max "
    "pcmk.resource.bundle.container-podman pcmk.resource.bundle.container-podman.promoted-max",
    "resource bundle create --wait": "pcmk.resource.bundle.wait",
    "resource bundle reset": "pcmk.resource.bundle.reset",
    "resource cleanup": "pcmk.resource.cleanup pcmk.resource.cleanup.one-resource",
    "resource cleanup --strict": "pcmk.resource.cleanup.strict",
    "resource clear --expired": "pcmk.resource.ban-move-clear.clear-expired",
    "resource clone": "pcmk.resource.clone pcmk.resource.clone.custom-id "
    "pcmk.resource.clone.meta-in-create",
    "resource clone --wait": "pcmk.resource.clone.wait",
    "resource config --output-format": "pcmk.resource.config.output-formats",
    "resource create": "pcmk.resource.create pcmk.resource.create.clone.custom-id "
    "pcmk.resource.create.meta "
    "pcmk.resource.create.operations pcmk.resource.create.operations.onfail-demote "
    "pcmk.resource.create.promotable pcmk.resource.create.promotable.custom-id",
    "resource create --agent-validation": "resource-agents.self-validation",
    "resource create --wait": "pcmk.resource.create.wait",
    "resource debug-start": "pcmk.resource.debug",
    "resource defaults config --all": "pcmk.properties.resource-defaults.rule.hide-expired",
    "resource defaults config --output-format": "pcmk.properties.resource-defaults.config"
    ".output-formats",
    "resource defaults set create": "pcmk.properties.resource-defaults "
    "pcmk.properties.resource-defaults.multiple pcmk.properties.resource-defaults.rule "
    "pcmk.properties.resource-defaults.rule-rsc-op "
    "pcmk.properties.resource-defaults.rule.node-attr-type-number",
    "resource delete": "pcmk.resource.delete",
    "resource describe": "resource-agents.describe resource-agents.ocf.version-1-0 "
    "resource-agents.ocf.version-1-1",
    "resource disable": "pcmk.resource.enable-disable pcmk.resource.enable-disable.list "
    "pcmk.resource.enable-disable.tag",
    "resource disable --brief": "pcmk.resource.disable.safe.brief "
    "pcmk.resource.disable.simulate.brief",
    "resource disable --safe": "pcmk.resource.disable.safe pcmk.resource.disable.safe.tag",
    "resource disable --simulate": "pcmk.resource.disable.simulate "
    "pcmk.resource.disable.simulate.tag",
    "resource disable --wait": "pcmk.resource.enable-disable.wait",
    "resource failcount show": "pcmk.resource.failcount",
    "resource group add": "pcmk.resource.group pcmk.resource.group.add-remove-list",
    "resource group add --wait": "pcmk.resource.group.wait",
    "resource list": "resource-agents.list resource-agents.list.detailed",
    "resource manage": "pcmk.resource.manage-unmanage pcmk.resource.manage-unmanage.list "
    "pcmk.resource.manage-unmanage.tag",
    "resource manage --monitor": "pcmk.resource.manage-unmanage.with-monitor",
    "resource meta": "pcmk.resource.update-meta pcmk.resource.update-meta.list",
    "resource meta --wait": "pcmk.resource.update-meta.wait",
    "resource move": "pcmk.resource.move.autoclean pcmk.resource.move.autoclean.default",
    "resource op add": "pcmk.resource.update-operations "
    "pcmk.resource.update-operations.onfail-demote",
    "resource op defaults config --all": "pcmk.properties.operation-defaults.rule.hide-expired",
    "resource op defaults config --output-format": "pcmk.properties.operation-defaults.config"
    ".output-formats",
    "resource op defaults set create": "pcmk.properties.operation-defaults "
    "pcmk.properties.operation-defaults.multiple pcmk.properties.operation-defaults.rule "
    "pcmk.properties.operation-defaults.rule-rsc-op "
    "pcmk.properties.operation-defaults.rule.node-attr-type-number",
    "resource promotable": "pcmk.resource.promotable pcmk.resource.promotable.custom-id "
    "pcmk.resource.promotable.meta-in-create",
    "resource promotable --wait": "pcmk.resource.promotable.wait",
    "resource refresh": "pcmk.resource.refresh pcmk.resource.refresh.one-resource",
    "resource refresh --strict": "pcmk.resource.refresh.strict",
    "resource relations": "pcmk.resource.relations",
    "resource relocate run": "pcmk.resource.relocate",
    "resource restart": "pcmk.resource.restart",
    "resource update": "pcmk.resource.update pcmk.resource.update.meta "
    "pcmk.resource.update.operations pcmk.resource.update.operations.onfail-demote",
    "resource update --wait": "pcmk.resource.update.wait",
    "resource utilization": "pcmk.resource.utilization "
    "pcmk.resource.utilization-set-list-for-resource",
    "status corosync": "status.corosync.membership",
    "status quorum": "corosync.quorum.status",
    "status resources": "status.pcmk.resources.id status.pcmk.resources.node",
    "status resources --hide-inactive": "status.pcmk.resources.hide-inactive",
    "status xml": "status.pcmk.xml",
    "stonith cleanup": "pcmk.stonith.cleanup pcmk.stonith.cleanup.one-resource",
    "stonith cleanup --strict": "pcmk.stonith.cleanup.strict",
    "stonith confirm": "node.confirm-off",
    "stonith create": "pcmk.stonith.create pcmk.stonith.create.meta "
    "pcmk.stonith.create.operations pcmk.stonith.create.operations.onfail-demote",
    "stonith create --agent-validation": "stonith-agents.self-validation",
    "stonith create --wait": "pcmk.stonith.create.wait",
    "stonith delete": "pcmk.stonith.delete",
    "stonith describe": "stonith-agents.describe stonith-agents.ocf.version-1-0 "
    "stonith-agents.ocf.version-1-1",
    "stonith disable": "pcmk.stonith.enable-disable pcmk.stonith.enable-disable.list",
    "stonith disable --wait": "pcmk.stonith.enable-disable.wait",
    "stonith fence": "node.fence",
    "stonith history cleanup": "pcmk.stonith.history.cleanup",
    "stonith history show": "pcmk.stonith.history.show",
    "stonith history update": "pcmk.stonith.history.update",
    "stonith level add": "pcmk.stonith.levels pcmk.stonith.levels.add-remove-devices-list "
    "pcmk.stonith.levels.node-attr pcmk.stonith.levels.node-regexp",
    "stonith level clear": "pcmk.stonith.levels.clear",
    "stonith level config --output-format": "pcmk.stonith.levels.config.output-formats",
    "stonith level verify": "pcmk.stonith.levels.verify",
    "stonith list": "stonith-agents.list stonith-agents.list.detailed",
    "stonith refresh": "pcmk.stonith.refresh pcmk.stonith.refresh.one-resource",
    "stonith refresh --strict": "pcmk.stonith.refresh.strict",
    "stonith sbd enable": "sbd sbd.option-timeout-action sbd.shared-block-device",
    "stonith update": "pcmk.stonith.update",
    "stonith update-scsi-devices": "pcmk.stonith.update.scsi-devices "
    "pcmk.stonith.update.scsi-devices.add-remove",
    "tag config --output-format": "pcmk.tag.config.output-formats",
    "tag create": "pcmk.tag pcmk.tag.resources",
}


def capabilities_line() -> str:
    """Return all names in one line, sorted, as programs split it."""
    return " ".join(sorted(" ".join(CAPABILITIES.values()).split()))
