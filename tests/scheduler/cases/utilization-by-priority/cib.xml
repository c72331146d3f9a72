<cib crm_feature_set="3.16.1" admin_epoch="0" epoch="1" num_updates="0" validate-with="pacemaker-3.9" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="i1">
        <nvpair id="i2" name="stonith-enabled" value="true"/>
        <nvpair id="i3" name="concurrent-fencing" value="true"/>
      </cluster_property_set>
      <cluster_property_set id="i5">
        <nvpair id="i6" name="placement-strategy" value="utilization"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1">
        <utilization id="i7">
          <nvpair id="i8" name="cpu" value="3"/>
        </utilization>
      </node>
      <node id="2" uname="n2">
        <utilization id="i9">
          <nvpair id="i10" name="cpu" value="2"/>
          <nvpair id="i11" name="ram" value="4"/>
        </utilization>
      </node>
    </nodes>
    <resources>
      <primitive id="Fence" class="stonith" type="fence_ipmilan"/>
      <primitive id="r0" class="ocf" provider="heartbeat" type="Dummy">
        <meta_attributes id="i12">
          <nvpair id="i13" name="priority" value="10"/>
        </meta_attributes>
        <utilization id="i14">
          <nvpair id="i15" name="cpu" value="3"/>
        </utilization>
      </primitive>
      <primitive id="r1" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="r2" class="ocf" provider="heartbeat" type="Dummy">
        <utilization id="i21">
          <nvpair id="i22" name="cpu" value="3"/>
          <nvpair id="i23" name="ram" value="0"/>
        </utilization>
      </primitive>
      <group id="g3">
        <meta_attributes id="i26">
          <nvpair id="i27" name="priority" value="9"/>
        </meta_attributes>
        <primitive id="r3" class="ocf" provider="heartbeat" type="Dummy">
          <meta_attributes id="i28">
            <nvpair id="i29" name="priority" value="1"/>
            <nvpair id="i30" name="resource-stickiness" value="10"/>
          </meta_attributes>
          <utilization id="i31">
            <nvpair id="i32" name="cpu" value="1"/>
          </utilization>
        </primitive>
      </group>
    </resources>
    <constraints>
      <rsc_location id="i18" rsc="r0" node="n1" score="100"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="Fence" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="Fence_last_0" operation="start" operation_key="Fence_start_0" interval="0" call-id="4" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220604" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="r0" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="r0_last_0" operation="monitor" operation_key="r0_monitor_0" interval="0" call-id="17" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220617" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="r1" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="r1_last_0" operation="start" operation_key="r1_start_0" interval="0" call-id="19" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220619" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="r2" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="r2_last_0" operation="monitor" operation_key="r2_monitor_0" interval="0" call-id="25" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220625" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="r3" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="r3_last_0" operation="monitor" operation_key="r3_monitor_0" interval="0" call-id="33" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220633" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="r0" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="r0_last_0" operation="start" operation_key="r0_start_0" interval="0" call-id="16" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220616" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
          </lrm_resource>
          <lrm_resource id="r1" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="r1_last_0" operation="monitor" operation_key="r1_monitor_0" interval="0" call-id="20" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220620" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
          </lrm_resource>
          <lrm_resource id="r2" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="r2_last_0" operation="start" operation_key="r2_start_0" interval="0" call-id="24" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220624" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
          </lrm_resource>
          <lrm_resource id="r3" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="r3_last_0" operation="monitor" operation_key="r3_monitor_0" interval="0" call-id="34" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220634" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
