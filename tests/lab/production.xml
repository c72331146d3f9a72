<!-- A made-up cluster. All that must not reach a lab has PRIVATE in it. -->
<cib validate-with="pacemaker-3.9" epoch="7" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="o1" name="cluster-name" value="PRIVATE"/>
        <nvpair id="o2" name="mysql_replication" value="PRIVATE"/>
        <nvpair id="o3" name="stonith-action" value="off"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="11" uname="east.example">
        <instance_attributes id="east">
          <nvpair id="e1" name="rack" value="a"/>
          <nvpair id="e2" name="board" value="PRIVATE"/>
        </instance_attributes>
      </node>
      <node id="12" uname="west.example" description="PRIVATE"/>
    </nodes>
    <resources>
      <!-- PRIVATE -->
      <template id="mounts" class="ocf" provider="heartbeat" type="Filesystem">
        <instance_attributes id="t"><nvpair id="t1" name="device" value="/dev/PRIVATE"/></instance_attributes>
        <operations id="watched">
          <op id="t2" name="monitor" interval="1s">
            <instance_attributes id="t3"><nvpair id="t4" name="pw" value="PRIVATE"/></instance_attributes>
          </op>
        </operations>
      </template>
      <primitive id="pdu" class="stonith" type="fence_apc">
        <instance_attributes id="p">
          <nvpair id="p1" name="ip" value="PRIVATE.invalid"/>
          <nvpair id="p2" name="password" value="PRIVATE"/>
          <nvpair id="p3" name="pcmk_host_map" value="east.example:PRIVATE1;west.example:PRIVATE2"/>
          <nvpair id="p4" name="pcmk_off_timeout" value="40s"/>
        </instance_attributes>
      </primitive>
      <clone id="db-clone">
        <meta_attributes id="c"><nvpair id="c1" name="promotable" value="true"/></meta_attributes>
        <instance_attributes id="c2"><nvpair id-ref="p2" name="login"/></instance_attributes>
        <primitive id="db" class="ocf" provider="vendor" type="database">
          <operations><op id="d1" name="monitor" interval="2s" role="Promoted"/></operations>
        </primitive>
      </clone>
      <clone id="ping-clone">
        <primitive id="ping" class="ocf" provider="pacemaker" type="ping">
          <instance_attributes id="g"><nvpair id="g1" name="host_list" value="PRIVATE.invalid"/></instance_attributes>
        </primitive>
      </clone>
      <group id="shop">
        <meta_attributes id="s"><nvpair id="s1" name="owner" value="PRIVATE"/></meta_attributes>
        <primitive id="files" template="mounts"/>
        <primitive id="app" class="systemd" type="shop"><operations id-ref="watched"/></primitive>
        <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="a"><nvpair id="a1" name="ip" value="PRIVATE"/></instance_attributes>
        </primitive>
      </group>
      <primitive id="mark" class="ocf" provider="heartbeat" type="Dummy">
        <instance_attributes id="m"><nvpair id="m1" name="state" value="/PRIVATE"/></instance_attributes>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="home" rsc="shop" node="west.example" score="50"/>
      <rsc_location id="uplink" rsc="mounts">
        <rule id="r" score="-INFINITY"><expression id="r1" attribute="pingd" operation="not_defined"/></rule>
      </rsc_location>
    </constraints>
    <alerts><alert id="mail" path="/PRIVATE"><recipient id="to" value="PRIVATE"/></alert></alerts>
    <acls><acl_target id="PRIVATE"/></acls>
  </configuration>
  <status/>
</cib>
