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
      <clone id="all">
        <meta_attributes id="i5">
          <nvpair id="i6" name="promotable" value="true"/>
        </meta_attributes>
        <primitive id="data" class="ocf" provider="pacemaker" type="Stateful">
          <operations>
            <op interval="10s" name="monitor" role="Promoted" on-fail="demote" id="i7"/>
            <op interval="11s" name="monitor" role="Unpromoted" id="i8"/>
            <op interval="0s" name="promote" on-fail="demote" id="i9"/>
          </operations>
        </primitive>
      </clone>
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
          <lrm_resource id="data" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="data_last_0" operation="start" operation_key="data_start_0" interval="0" call-id="28" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220628" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1"/>
            <lrm_rsc_op id="data_monitor_11000" operation="monitor" operation_key="data_monitor_11000" interval="11000" call-id="31" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220631" crm_feature_set="3.16.1" op-digest="4811cef7f7f94e3a35a70be7916cb2fd" on_node="n1"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="1">
        <instance_attributes id="i10">
          <nvpair id="i11" name="master-data" value="5"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="Fence" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="Fence_last_0" operation="monitor" operation_key="Fence_monitor_0" interval="0" call-id="18" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220618" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
          </lrm_resource>
          <lrm_resource id="data" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="data_last_0" operation="start" operation_key="data_start_0" interval="0" call-id="26" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220626" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n2"/>
            <lrm_rsc_op id="data_monitor_11000" operation="monitor" operation_key="data_monitor_11000" interval="11000" call-id="29" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220629" crm_feature_set="3.16.1" op-digest="4811cef7f7f94e3a35a70be7916cb2fd" on_node="n2"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="2">
        <instance_attributes id="i12">
          <nvpair id="i13" name="master-data" value="5"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="Fence" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="Fence_last_0" operation="monitor" operation_key="Fence_monitor_0" interval="0" call-id="19" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220619" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n3"/>
          </lrm_resource>
          <lrm_resource id="data" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="data_last_0" operation="start" operation_key="data_start_0" interval="0" call-id="27" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220627" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n3"/>
            <lrm_rsc_op id="data_monitor_11000" operation="monitor" operation_key="data_monitor_11000" interval="11000" call-id="30" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220630" crm_feature_set="3.16.1" op-digest="4811cef7f7f94e3a35a70be7916cb2fd" on_node="n3"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="3">
        <instance_attributes id="i14">
          <nvpair id="i15" name="master-data" value="5"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state id="4" uname="n4" in_ccm="false" crmd="offline" join="down" expected="member">
      <lrm id="4">
        <lrm_resources>
          <lrm_resource id="Fence" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="Fence_last_0" operation="monitor" operation_key="Fence_monitor_0" interval="0" call-id="20" rc-code="7" op-status="0" transition-key="9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:7;9:1:7:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220620" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n4"/>
          </lrm_resource>
          <lrm_resource id="data" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="data_last_0" operation="promote" operation_key="data_promote_0" interval="0" call-id="32" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220632" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n4"/>
            <lrm_rsc_op id="data_monitor_10000" operation="monitor" operation_key="data_monitor_10000" interval="10000" call-id="33" rc-code="8" op-status="0" transition-key="9:1:8:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:8;9:1:8:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220633" crm_feature_set="3.16.1" op-digest="4811cef7f7f94e3a35a70be7916cb2fd" on_node="n4"/>
            <lrm_rsc_op id="data_last_failure_0" operation="monitor" operation_key="data_monitor_10000" interval="10000" call-id="34" rc-code="0" op-status="0" transition-key="9:1:8:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:8:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220634" crm_feature_set="3.16.1" op-digest="4811cef7f7f94e3a35a70be7916cb2fd" on_node="n4"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="4">
        <instance_attributes id="i16">
          <nvpair id="i17" name="master-data" value="10"/>
          <nvpair id="i35" name="fail-count-data#monitor_10000" value="1"/>
          <nvpair id="i36" name="last-failure-data#monitor_10000" value="1767225540"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
  </status>
</cib>
