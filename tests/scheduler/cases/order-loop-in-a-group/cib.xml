<cib admin_epoch="0" epoch="1" num_updates="1" validate-with="pacemaker-3.9" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="a1"/>
      <node id="2" uname="a2"/>
    </nodes>
    <resources>
      <group id="g">
      <primitive id="r1" class="ocf" provider="heartbeat" type="Dummy">
        <operations>
          <op id="r1-monitor-10s" name="monitor" interval="10s"/>
        </operations>
      </primitive>
      <primitive id="r2" class="ocf" provider="heartbeat" type="Dummy">
        <operations>
          <op id="r2-monitor-10s" name="monitor" interval="10s"/>
        </operations>
      </primitive>
      </group>
    </resources>
    <constraints>
      <rsc_order id="o2" first="r2" then="r1" then-action="stop" symmetrical="false"/>
      <rsc_location id="l1" rsc="r1" node="a1" score="-INFINITY"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="a1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="r1" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="r1_last_0" operation="start" interval="0" call-id="1" rc-code="0" op-status="0" transition-key="1:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;1:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" operation_key="r1_start_0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="a2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2">
        <lrm_resources/>
      </lrm>
    </node_state>
  </status>
</cib>
