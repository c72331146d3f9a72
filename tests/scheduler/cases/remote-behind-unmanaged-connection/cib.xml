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
      <primitive id="far" class="ocf" provider="pacemaker" type="remote">
        <meta_attributes id="i5">
          <nvpair id="i6" name="target-role" value="Stopped"/>
          <nvpair id="i7" name="is-managed" value="false"/>
        </meta_attributes>
        <instance_attributes id="i8">
          <nvpair id="i9" name="server" value="far.example"/>
        </instance_attributes>
        <operations>
          <op interval="30s" name="monitor" id="i10"/>
        </operations>
      </primitive>
      <primitive id="work" class="ocf" provider="heartbeat" type="Dummy">
        <operations>
          <op interval="10s" name="monitor" id="i11"/>
        </operations>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="i12" rsc="far" node="n1" score="-INFINITY"/>
      <rsc_location id="i13" rsc="far" node="n2" score="-INFINITY"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="Fence" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="Fence_last_0" operation="start" operation_key="Fence_start_0" interval="0" call-id="4" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220604" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="far" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="far_last_0" operation="monitor" operation_key="far_monitor_0" interval="0" call-id="14" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220614" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="work" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="work_last_0" operation="monitor" operation_key="work_monitor_0" interval="0" call-id="15" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220615" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="work" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="work_last_0" operation="monitor" operation_key="work_monitor_0" interval="0" call-id="16" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220616" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
          </lrm_resource>
          <lrm_resource id="far" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="far_last_0" operation="stop" operation_key="far_stop_0" interval="0" call-id="17" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220617" crm_feature_set="3.16.1" op-digest="f38fc8a97e9bfb1064ed3fd9de9b8a36" on_node="n2"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="far" uname="far" remote_node="true" in_ccm="true" node_fenced="0">
      <lrm id="far">
        <lrm_resources>
          <lrm_resource id="work" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="work_last_0" operation="start" operation_key="work_start_0" interval="0" call-id="18" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220618" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="far"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
