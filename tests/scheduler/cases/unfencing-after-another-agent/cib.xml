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
      <primitive id="Switch" class="stonith" type="fence_mpath">
        <meta_attributes id="i5">
          <nvpair id="i6" name="provides" value="unfencing"/>
        </meta_attributes>
        <instance_attributes id="i7">
          <nvpair id="i8" name="devices" value="old"/>
        </instance_attributes>
      </primitive>
      <clone id="all0">
        <primitive id="work0" class="ocf" provider="heartbeat" type="Dummy"/>
      </clone>
      <primitive id="work1" class="ocf" provider="heartbeat" type="Dummy">
        <meta_attributes id="i9">
          <nvpair id="i10" name="requires" value="quorum"/>
        </meta_attributes>
      </primitive>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="Fence" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="Fence_last_0" operation="start" operation_key="Fence_start_0" interval="0" call-id="28" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220628" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="work1" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="work1_last_0" operation="start" operation_key="work1_start_0" interval="0" call-id="14" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220614" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="Switch" class="stonith" type="fence_scsi">
            <lrm_rsc_op id="Switch_last_0" operation="monitor" operation_key="Switch_monitor_0" interval="0" call-id="16" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220616" crm_feature_set="3.16.1" op-digest="6ab66dd8df6d96baadf82d18e8cbed25" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="work0" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="work0_last_0" operation="start" operation_key="work0_start_0" interval="0" call-id="30" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220630" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="work1" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="work1_last_0" operation="monitor" operation_key="work1_monitor_0" interval="0" call-id="13" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220613" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
          </lrm_resource>
          <lrm_resource id="Fence" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="Fence_last_0" operation="monitor" operation_key="Fence_monitor_0" interval="0" call-id="15" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220615" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
          </lrm_resource>
          <lrm_resource id="Switch" class="stonith" type="fence_scsi">
            <lrm_rsc_op id="Switch_last_0" operation="start" operation_key="Switch_start_0" interval="0" call-id="29" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220629" crm_feature_set="3.16.1" op-digest="6ab66dd8df6d96baadf82d18e8cbed25" on_node="n2"/>
          </lrm_resource>
          <lrm_resource id="work0" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="work0_last_0" operation="start" operation_key="work0_start_0" interval="0" call-id="31" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220631" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="2">
        <instance_attributes id="i32">
          <nvpair id="i33" name="#node-unfenced" value="1767225000"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
  </status>
</cib>
