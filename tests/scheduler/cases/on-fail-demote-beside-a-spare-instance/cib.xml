<cib admin_epoch="0" epoch="1" num_updates="1" validate-with="pacemaker-3.9" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="a1"/>
      <node id="2" uname="a2"/>
    </nodes>
    <resources>
      <clone id="c">
        <primitive id="db" class="ocf" provider="pacemaker" type="Stateful">
          <operations>
            <op id="db-monitor-10s" name="monitor" interval="10s" role="Promoted" on-fail="demote"/>
            <op id="db-monitor-11s" name="monitor" interval="11s" role="Unpromoted"/>
          </operations>
        </primitive>
        <meta_attributes id="c-meta">
          <nvpair id="c-meta-promotable" name="promotable" value="true"/>
          <nvpair id="c-meta-clone-max" name="clone-max" value="3"/>
        </meta_attributes>
      </clone>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="a1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-master-db" name="master-db" value="-INFINITY"/>
          <nvpair id="status-1-fail-count-db#monitor_10000" name="fail-count-db#monitor_10000" value="1"/>
          <nvpair id="status-1-last-failure-db#monitor_10000" name="last-failure-db#monitor_10000" value="1700000000"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_promote_0" operation="promote" crm_feature_set="3.16.1" transition-key="2:1:0:00000000-0000-0000-0000-000000000001" transition-magic="0:0;2:1:0:00000000-0000-0000-0000-000000000001" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="db_monitor_10000" operation_key="db_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:1:8:00000000-0000-0000-0000-000000000001" transition-magic="4:1;3:1:8:00000000-0000-0000-0000-000000000001" call-id="3" rc-code="1" op-status="4" interval="10000" last-rc-change="1700000000" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
            <lrm_rsc_op id="db_last_failure_0" operation_key="db_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="4:1:8:00000000-0000-0000-0000-000000000001" transition-magic="4:1;4:1:8:00000000-0000-0000-0000-000000000001" call-id="4" rc-code="1" op-status="4" interval="10000" last-rc-change="1700000000" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="a2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-master-db" name="master-db" value="5"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:00000000-0000-0000-0000-000000000001" transition-magic="0:0;1:1:0:00000000-0000-0000-0000-000000000001" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="db_monitor_11000" operation_key="db_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="2:1:0:00000000-0000-0000-0000-000000000001" transition-magic="0:0;2:1:0:00000000-0000-0000-0000-000000000001" call-id="2" rc-code="0" op-status="0" interval="11000" last-rc-change="1700000000" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
