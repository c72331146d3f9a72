<cib crm_feature_set="3.16.2" validate-with="pacemaker-3.7" have-quorum="1" dc-uuid="1" epoch="1" num_updates="0" admin_epoch="0"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o-stonith-enabled" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources><primitive id="r1" class="ocf" provider="pacemaker" type="remote"/></resources>
<constraints><rsc_location id="l" rsc="r1" node="n1" score="100"/></constraints></configuration>
<status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><transient_attributes id="1"><instance_attributes id="s1"><nvpair id="s1-key" name="#no-remote-key" value="true"/></instance_attributes></transient_attributes></node_state>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"></node_state>
</status></cib>
