# Makes a cluster of the hosts in two groups: roster_members, three or five hosts, and
# roster_agents, the mail nodes. A host can be in both. It can run again at any time; it
# then adds new hosts and installs new versions.
# See docs/start/install.md#with-ansible.
- hosts: roster_members:roster_agents
  become: true
  tasks:
    - import_role: {name: roster, tasks_from: install}

# One member after the other, so that the cluster keeps its quorum.
- hosts: roster_members
  become: true
  serial: 1
  tasks:
    - import_role: {name: roster, tasks_from: member}

- hosts: roster_agents
  become: true
  tasks:
    - import_role: {name: roster, tasks_from: agent}
