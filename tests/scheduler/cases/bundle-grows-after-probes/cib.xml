<cib crm_feature_set="3.16.1" admin_epoch="0" epoch="1" num_updates="0" validate-with="pacemaker-3.9" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="i1">
        <nvpair id="i2" name="stonith-enabled" value="true"/>
        <nvpair id="i3" name="concurrent-fencing" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <primitive id="Fence" class="stonith" type="fence_ipmilan"/>
      <bundle id="box">
        <podman image="image" replicas="2" replicas-per-host="1"/>
        <network ip-range-start="192.0.2.1"/>
        <primitive id="inside" class="ocf" provider="heartbeat" type="Dummy"/>
      </bundle>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="Fence" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="Fence_last_0" operation="start" operation_key="Fence_start_0" interval="0" call-id="4" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220604" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="box-podman-0" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="box-podman-0_last_0" operation="monitor" operation_key="box-podman-0_monitor_0" interval="0" call-id="6" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220606" crm_feature_set="3.16.1" op-digest="63d6557a427e5809f84352ae197663f4" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="box-ip-192.0.2.1" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="box-ip-192.0.2.1_last_0" operation="monitor" operation_key="box-ip-192.0.2.1_monitor_0" interval="0" call-id="8" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220608" crm_feature_set="3.16.1" op-digest="9773dc37823a66505a9fc3942a387266" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="box-0" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="box-0_last_0" operation="monitor" operation_key="box-0_monitor_0" interval="0" call-id="14" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220614" crm_feature_set="3.16.1" op-digest="edb6a882503ccd593f839962ddeb6c88" on_node="n1"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="Fence" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="Fence_last_0" operation="monitor" operation_key="Fence_monitor_0" interval="0" call-id="5" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220605" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
          </lrm_resource>
          <lrm_resource id="box-podman-0" class="ocf" provider="heartbeat" type="podman">
            <lrm_rsc_op id="box-podman-0_last_0" operation="start" operation_key="box-podman-0_start_0" interval="0" call-id="11" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220611" crm_feature_set="3.16.1" op-digest="63d6557a427e5809f84352ae197663f4" on_node="n2"/>
            <lrm_rsc_op id="box-podman-0_monitor_60000" operation="monitor" operation_key="box-podman-0_monitor_60000" interval="60000" call-id="13" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220613" crm_feature_set="3.16.1" op-digest="4c4f833702ced23fe3fd63c345047ece" on_node="n2"/>
          </lrm_resource>
          <lrm_resource id="box-ip-192.0.2.1" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="box-ip-192.0.2.1_last_0" operation="start" operation_key="box-ip-192.0.2.1_start_0" interval="0" call-id="10" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220610" crm_feature_set="3.16.1" op-digest="9773dc37823a66505a9fc3942a387266" on_node="n2"/>
            <lrm_rsc_op id="box-ip-192.0.2.1_monitor_60000" operation="monitor" operation_key="box-ip-192.0.2.1_monitor_60000" interval="60000" call-id="12" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220612" crm_feature_set="3.16.1" op-digest="580c2b01a97fef8c2ff9074826a291f2" on_node="n2"/>
          </lrm_resource>
          <lrm_resource id="box-0" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="box-0_last_0" operation="start" operation_key="box-0_start_0" interval="0" call-id="16" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220616" crm_feature_set="3.16.1" op-digest="edb6a882503ccd593f839962ddeb6c88" on_node="n2"/>
            <lrm_rsc_op id="box-0_monitor_30000" operation="monitor" operation_key="box-0_monitor_30000" interval="30000" call-id="18" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220618" crm_feature_set="3.16.1" op-digest="a794cb1ee511fcf4b515b656f3a01876" on_node="n2"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="box-0" uname="box-0" remote_node="true" in_ccm="true">
      <lrm id="box-0">
        <lrm_resources>
          <lrm_resource id="inside" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="inside_last_0" operation="start" operation_key="inside_start_0" interval="0" call-id="17" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220617" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="box-0"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
