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
      <node id="3" uname="n3"/>
      <node id="4" uname="n4"/>
    </nodes>
    <resources>
      <primitive id="Fence" class="stonith" type="fence_ipmilan"/>
      <template id="Pattern" class="ocf" provider="pacemaker" type="Stateful"/>
      <template id="Second" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="other" template="Second"/>
      <clone id="all0">
        <meta_attributes id="i5">
          <nvpair id="i6" name="promotable" value="true"/>
        </meta_attributes>
        <primitive id="made0" template="Pattern"/>
      </clone>
      <clone id="all1">
        <meta_attributes id="i19">
          <nvpair id="i20" name="promotable" value="true"/>
        </meta_attributes>
        <primitive id="made1" template="Pattern"/>
      </clone>
    </resources>
    <constraints>
      <rsc_colocation id="i29" score="INFINITY">
        <resource_set id="i30" role="Started" sequential="false">
          <resource_ref id="Second"/>
        </resource_set>
        <resource_set id="i31" role="Unpromoted" sequential="false">
          <resource_ref id="Pattern"/>
        </resource_set>
      </rsc_colocation>
      <rsc_location id="i32" rsc="other" node="n1" score="50"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="Fence" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="Fence_last_0" operation="start" operation_key="Fence_start_0" interval="0" call-id="4" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220604" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="made0" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="made0_last_0" operation="start" operation_key="made0_start_0" interval="0" call-id="7" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220607" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
          <lrm_resource id="made1" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="made1_last_0" operation="start" operation_key="made1_start_0" interval="0" call-id="21" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220621" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="1">
        <instance_attributes id="i8">
          <nvpair id="i9" name="master-made0" value="10"/>
          <nvpair id="i22" name="master-made1" value="5"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="made0" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="made0_last_0" operation="start" operation_key="made0_start_0" interval="0" call-id="10" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220610" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
          </lrm_resource>
          <lrm_resource id="made1" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="made1_last_0" operation="start" operation_key="made1_start_0" interval="0" call-id="23" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220623" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="2">
        <instance_attributes id="i11">
          <nvpair id="i12" name="master-made0" value="10"/>
          <nvpair id="i24" name="master-made1" value="5"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="made0" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="made0_last_0" operation="start" operation_key="made0_start_0" interval="0" call-id="13" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220613" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n3"/>
          </lrm_resource>
          <lrm_resource id="made1" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="made1_last_0" operation="start" operation_key="made1_start_0" interval="0" call-id="25" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220625" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n3"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="3">
        <instance_attributes id="i14">
          <nvpair id="i15" name="master-made0" value="20"/>
          <nvpair id="i26" name="master-made1" value="5"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="4" uname="n4" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="4">
        <lrm_resources>
          <lrm_resource id="made0" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="made0_last_0" operation="start" operation_key="made0_start_0" interval="0" call-id="16" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220616" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n4"/>
          </lrm_resource>
          <lrm_resource id="made1" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="made1_last_0" operation="start" operation_key="made1_start_0" interval="0" call-id="27" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220627" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n4"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="4">
        <instance_attributes id="i17">
          <nvpair id="i18" name="master-made0" value="20"/>
          <nvpair id="i28" name="master-made1" value="20"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
  </status>
</cib>
