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
      <primitive id="moved" class="ocf" provider="heartbeat" type="Dummy">
        <meta_attributes id="i5">
          <nvpair id="i6" name="allow-migrate" value="true"/>
        </meta_attributes>
        <instance_attributes id="i7">
          <nvpair id="i8" name="fixed" value="1"/>
          <nvpair id="i9" name="free" value="new"/>
        </instance_attributes>
        <operations>
          <op interval="10s" name="monitor" id="i10"/>
          <op interval="0s" name="start" id="i11">
            <instance_attributes id="i12">
              <nvpair id="i13" name="own" value="1"/>
            </instance_attributes>
          </op>
        </operations>
      </primitive>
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
          <lrm_resource id="moved" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="moved_last_0" operation="migrate_to" operation_key="moved_migrate_to_0" interval="0" call-id="19" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220619" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" on_node="n1" migrate_source="n1" migrate_target="n2"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="moved" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="moved_last_0" operation="migrate_from" operation_key="moved_migrate_from_0" interval="0" call-id="20" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220620" crm_feature_set="3.16.1" op-digest="15e1657f88230514dc688c930f988923" on_node="n2" migrate_source="n1" migrate_target="n2" op-force-restart=" fixed " op-restart-digest="24564a25996f12265404ec508b43313e"/>
            <lrm_rsc_op id="moved_monitor_10000" operation="monitor" operation_key="moved_monitor_10000" interval="10000" call-id="21" rc-code="0" op-status="0" transition-key="9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" transition-magic="0:0;9:1:0:3a6c14d2-95f6-4b7e-8b17-0d9f0c5d4e21" exec-time="10" queue-time="0" last-rc-change="1767220621" crm_feature_set="3.16.1" op-digest="d4b827cc72ad490a072e0780397cdf84" on_node="n2"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
