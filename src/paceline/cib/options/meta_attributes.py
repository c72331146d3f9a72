"""The known meta attributes of resources and alerts, and the attributes of operations.

Source: "Pacemaker Explained", the chapters on resources, operations, collectives and alerts.
"""

from paceline.cib.options.known_option import Effect, known
from paceline.model.idle_monitors import IDLE_INTERVAL
from paceline.model.stateless import STATELESS

RESOURCE_OPTIONS = (
    known(
        "allow-migrate",
        "false",
        "Move the resource by live migration instead of a stop and a start.",
    ),
    known("allow-unhealthy-nodes", "false", "Allow the resource to run on unhealthy nodes."),
    known(
        "container-attribute-target",
        "",
        "With 'host', resources in a bundle use the node attributes of the host.",
    ),
    known(
        "critical",
        "true",
        "Move the resources that it is colocated with rather than leave it stopped.",
    ),
    known("failure-timeout", "0", "Time after which failures expire; 0 means never."),
    known("is-managed", "true", "Allow the cluster to start and stop the resource."),
    known("maintenance", "false", "Do not start, stop or monitor the resource."),
    known(
        "migration-threshold",
        "INFINITY",
        "Number of failures after which the resource moves off a node.",
    ),
    known(
        "multiple-active",
        "stop_start",
        "What to do if the resource is active on more than one node.",
    ),
    known("priority", "0", "Resources with a higher priority are placed first."),
    known("remote-addr", "", "Address of the guest node; the default is the node's name."),
    known(
        "remote-allow-migrate", "false", "Allow live migration of the connection to the guest node."
    ),
    known("remote-connect-timeout", "60s", "Timeout for connecting to the guest node."),
    known("remote-node", "", "Name of the guest node that this resource runs."),
    known("remote-port", "3121", "Port of the guest node."),
    known(
        "requires",
        "",
        "Condition for starting the resource: nothing, quorum, fencing or unfencing.",
    ),
    known(
        "resource-stickiness",
        "0",
        "Score for staying on the current node; the default in a clone is 1.",
    ),
    known("target-role", "Started", "Highest role that the resource may have."),
)
"""Those that `pcs` offers for every resource."""
OWN_RESOURCE_OPTIONS = (
    known(
        IDLE_INTERVAL,
        "0",
        "Of an IPaddr2 address with nic and cidr_netmask: run the monitor only this often while the"
        " kernel shows the address in its place.",
    ),
    known(
        STATELESS,
        "false",
        "Of an address or a group of addresses that nothing depends on: move it without waiting for"
        " fencing, when the network shows that it is free.",
    ),
)
"""Those that only Paceline has. `pcs` does not list them."""
OLD_RESOURCE_OPTIONS = (
    known("container", "", "The resource that is restarted when this one fails."),
    known(
        "restart-type",
        "ignore",
        "Only a mandatory order constraint causes a restart.",
        Effect.WARNED,
    ),
)
"""Those that are not offered, but that configurations from Pacemaker may have."""
DEVICE_OPTIONS = (known("provides", "", "With 'unfencing', the device unfences nodes that join."),)
GROUP_OPTIONS = (
    known("collocated", "true", "Keep the members on one node."),
    known("ordered", "true", "Start the members one after the other."),
)
CLONE_OPTIONS = (
    known("clone-max", "", "Number of instances; the default is the number of nodes."),
    known(
        "clone-min",
        "0",
        "Number of instances that must be running before resources ordered after the clone can"
        " start.",
    ),
    known("clone-node-max", "1", "Maximum number of instances on one node."),
    known(
        "globally-unique",
        "false",
        "Each instance is distinct, and the agent receives its instance number. The default is"
        " true if clone-node-max is above 1.",
    ),
    known("interleave", "false", "Wait only for the other clone's instance on the same node."),
    known("master-max", "1", "Former name of promoted-max."),
    known("master-node-max", "1", "Former name of promoted-node-max."),
    known("notify", "false", "Notify the instances before and after each change."),
    known("ordered", "false", "Start the instances one after the other."),
    known("promotable", "false", "Instances can be promoted."),
    known("promoted-max", "1", "Maximum number of promoted instances."),
    known("promoted-node-max", "1", "Maximum number of promoted instances on one node."),
)
OPERATION_OPTIONS = (
    known("OCF_CHECK_LEVEL", "", "Depth of the agent's check."),
    known("description", "", "It is only a comment.", Effect.NONE),
    known("enabled", "true", "Run this recurring operation."),
    known("id", "", "It only identifies the element.", Effect.NONE),
    known("interval", "0", "How often the operation runs; 0 means that it does not recur."),
    known("interval-origin", "", "Date and time to which the interval is aligned."),
    known("name", "", "Name of the agent action."),
    known(
        "on-fail", "restart", "What to do if the operation fails; the default for a stop is fence."
    ),
    known("record-pending", "true", "The status always shows operations in progress.", Effect.NONE),
    known("role", "", "The role in which this recurring operation runs."),
    known("start-delay", "0", "Delay before the operation runs."),
    known("timeout", "20s", "Timeout of the operation."),
)
"""Those that `pcs` takes for an operation."""
OLD_OPERATION_OPTIONS = (
    known("can_fail", "false", "A failure always counts; use on-fail=ignore.", Effect.WARNED),
)
ALERT_OPTIONS = (
    known("enabled", "true", "Enable this alert or recipient."),
    known("timeout", "30s", "Timeout of the alert agent."),
    known("timestamp-format", "%H:%M:%S.%06N", "The format of CRM_alert_timestamp."),
)
