"""What `ocf:pacemaker:remote` says of itself where Pacemaker's package has no file for it."""

CONNECTION_METADATA = b"""\
<resource-agent name="remote" version="1">
  <version>1.1</version>
  <shortdesc lang="en">A member's connection to the remote node of this name</shortdesc>
  <parameters>
    <parameter name="server">
      <shortdesc lang="en">Where the node is; its name where this is not set</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="port">
      <shortdesc lang="en">Where its service listens</shortdesc>
      <content type="integer" default="3121"/>
    </parameter>
    <parameter name="reconnect_interval">
      <shortdesc lang="en">How long after a failure the node is dialled again</shortdesc>
      <content type="string" default="0"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="60s"/>
    <action name="stop" timeout="60s"/>
    <action name="monitor" timeout="30s" interval="60s"/>
    <action name="migrate_to" timeout="60s"/>
    <action name="migrate_from" timeout="60s"/>
  </actions>
</resource-agent>
"""
