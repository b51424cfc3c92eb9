- name: Look for the member's data
  stat: {path: /var/lib/roster/member/raft.db}
  register: roster_member_data

- name: Make or join the cluster, and start the member and its agent
  include_tasks: join.yaml
  vars:
    roster_is_first: "{{ inventory_hostname == roster_first_member }}"
    roster_token_kind: "{{ '' if roster_is_first else 'member' }}"
    roster_join: >-
      roster {{ 'init --cluster ' ~ roster_cluster if roster_is_first else 'join -' }} --start
      {% if roster_name %} --name {{ roster_name }} {% endif %}
      {% if roster_address %} --address {{ roster_address }}:7401 --raft-address {{ roster_address }}:7400 {% endif %}
      {% if 'roster_agents' in group_names %} --agent {{ roster_agent_flags }} {% endif %}
  when: not roster_member_data.stat.exists

- name: Start the member
  systemd: {name: roster-server, enabled: true, state: started}

- name: Wait until the cluster has a leader
  command: roster member list
  delegate_to: "{{ roster_first_member }}"
  register: roster_members_answer
  until: roster_members_answer.rc == 0
  retries: 30
  delay: 2
  changed_when: false
