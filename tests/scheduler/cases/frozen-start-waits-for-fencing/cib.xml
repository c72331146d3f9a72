<cib crm_feature_set="3.16.1" admin_epoch="0" epoch="1" num_updates="0" validate-with="pacemaker-3.9" have-quorum="0" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="i1">
        <nvpair id="i2" name="stonith-enabled" value="true"/>
        <nvpair id="i3" name="concurrent-fencing" value="true"/>
        <nvpair id="i4" name="no-quorum-policy" value="freeze"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
      <node id="3" uname="n3"/>
    </nodes>
    <resources>
      <primitive id="Fence" class="stonith" type="fence_ipmilan"/>
      <primitive id="a" class="ocf" provider="heartbeat" type="Dummy">
        <operations>
          <op interval="10s" name="monitor" id="i6"/>
        </operations>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="i7" rsc="a" node="n1" score="10"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="Fence" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="Fence_last_0" operation="start" operation_key="Fence_start_0" interval="0" call-id="5" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220605" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="a" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="a_last_0" operation="start" operation_key="a_start_0" interval="0" call-id="13" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220613" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
            <lrm_rsc_op id="a_monitor_10000" operation="monitor" operation_key="a_monitor_10000" interval="10000" call-id="14" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220614" crm_feature_set="3.16.1" op-digest="4811cef7f7f94e3a35a70be7916cb2fd" on_node="n1"/>
            <lrm_rsc_op id="a_last_failure_0" operation="monitor" operation_key="a_monitor_10000" interval="10000" call-id="15" rc-code="1" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:1;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220615" crm_feature_set="3.16.1" op-digest="4811cef7f7f94e3a35a70be7916cb2fd" on_node="n1"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="1">
        <instance_attributes id="i16">
          <nvpair id="i17" name="fail-count-a#monitor_10000" value="1"/>
          <nvpair id="i18" name="last-failure-a#monitor_10000" value="1767225540"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="false" crmd="offline" join="down" expected="member">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="Fence" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="Fence_last_0" operation="monitor" operation_key="Fence_monitor_0" interval="0" call-id="8" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220608" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
          </lrm_resource>
          <lrm_resource id="a" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="a_last_0" operation="monitor" operation_key="a_monitor_0" interval="0" call-id="11" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220611" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="3" uname="n3" in_ccm="false" crmd="offline" join="down" expected="member">
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="Fence" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="Fence_last_0" operation="monitor" operation_key="Fence_monitor_0" interval="0" call-id="9" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220609" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n3"/>
          </lrm_resource>
          <lrm_resource id="a" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="a_last_0" operation="monitor" operation_key="a_monitor_0" interval="0" call-id="12" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220612" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n3"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
