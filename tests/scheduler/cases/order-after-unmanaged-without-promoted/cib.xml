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
    </nodes>
    <resources>
      <primitive id="Fence" class="stonith" type="fence_ipmilan"/>
      <clone id="disk-clone">
        <meta_attributes id="i5">
          <nvpair id="i6" name="promotable" value="true"/>
          <nvpair id="i7" name="is-managed" value="false"/>
        </meta_attributes>
        <primitive id="disk" class="ocf" provider="pacemaker" type="Stateful"/>
      </clone>
      <primitive id="fs" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_order id="i12" first="disk-clone" first-action="promote" then="fs" then-action="start"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="Fence" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="Fence_last_0" operation="start" operation_key="Fence_start_0" interval="0" call-id="4" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220604" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="disk" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="disk_last_0" operation="start" operation_key="disk_start_0" interval="0" call-id="10" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220610" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="fs" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="fs_last_0" operation="monitor" operation_key="fs_monitor_0" interval="0" call-id="11" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220611" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="1">
        <instance_attributes id="i8">
          <nvpair id="i9" name="master-disk" value="10"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
  </status>
</cib>
