# What the role linux-system-roles/ha_cluster reads to export a cluster.
- hosts: worker1
  gather_facts: false
  tasks:
    - name: Read the configuration
      command: pcs {{ item.words }} config --output-format=json
      loop:
        - {words: cluster, part: quorum_device, has: ffsplit}
        - {words: property, part: nvsets, has: stonith-watchdog-timeout}
        - {words: resource defaults, part: meta_attributes, has: resource-stickiness}
        - {words: resource op defaults, part: meta_attributes, has: "[]"}
        - {words: resource, part: groups, has: web}
        - {words: stonith, part: primitives, has: "[]"}
        - {words: stonith level, part: target_node, has: "[]"}
        - {words: constraint --all, part: location, has: near}
      register: said
      changed_when: false
      failed_when: item.has not in (said.stdout | from_json)[item.part] | to_json

    - name: Read pcsd's files
      slurp: {src: "/var/lib/pcsd/{{ item.key }}"}
      with_dict: {known-hosts: known_hosts, pcs_settings.conf: permissions}
      register: read
      failed_when: not (read.content | b64decode | from_json)[item.value]

    - name: Ask whether the cluster starts at boot
      command: systemctl is-enabled pacemaker.service
      changed_when: false
