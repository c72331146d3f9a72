<cib crm_feature_set="3.16.1" admin_epoch="0" epoch="1" num_updates="0" validate-with="pacemaker-3.9" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="i1">
        <nvpair id="i2" name="stonith-enabled" value="false"/>
        <nvpair id="i3" name="concurrent-fencing" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <primitive id="Fence" class="stonith" type="fence_ipmilan"/>
      <clone id="all">
        <meta_attributes id="i5">
          <nvpair id="i6" name="target-role" value="Stopped"/>
        </meta_attributes>
        <primitive id="a" class="ocf" provider="heartbeat" type="Dummy"/>
      </clone>
      <primitive id="user" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_order id="i12" first="all" then="user"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="Fence" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="Fence_last_0" operation="start" operation_key="Fence_start_0" interval="0" call-id="4" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220604" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="a" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="a_last_0" operation="start" operation_key="a_start_0" interval="0" call-id="7" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220607" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="user" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="user_last_0" operation="monitor" operation_key="user_monitor_0" interval="0" call-id="10" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220610" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="a" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="a_last_0" operation="monitor" operation_key="a_monitor_0" interval="0" call-id="8" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220608" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
          </lrm_resource>
          <lrm_resource id="Fence" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="Fence_last_0" operation="monitor" operation_key="Fence_monitor_0" interval="0" call-id="9" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220609" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
          </lrm_resource>
          <lrm_resource id="user" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="user_last_failure_0" operation="stop" operation_key="user_stop_0" interval="0" call-id="11" rc-code="1" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:1;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220611" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
            <lrm_rsc_op id="user_last_0" operation="stop" operation_key="user_stop_0" interval="0" call-id="11" rc-code="1" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:1;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220611" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
