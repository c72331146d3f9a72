# Every state of community.general's module for a cluster.
- hosts: worker1
  gather_facts: false
  tasks:
    - community.general.pacemaker_cluster: {state: "{{ item.state }}", timeout: 60}
      loop:
        - {state: online, changes: false, ends: online}
        - {state: cleanup, changes: true, ends: online}
        - {state: offline, changes: true, ends: offline}
        - {state: offline, changes: false, ends: offline}
        - {state: online, changes: true, ends: online}
        - {state: restart, changes: true, ends: online}
      register: done
      failed_when: done.changed != item.changes or done.out != item.ends
