- name: Make the cluster
  command:
    cmd: >-
      roster init --data /var/lib/roster/member --cluster {{ roster_cluster }} --name {{ inventory_hostname }}
      --address {{ roster_address }}:7401 --raft-address {{ roster_address }}:7400
    creates: /var/lib/roster/member/raft.db
  when: inventory_hostname == roster_first_member

- name: Look for the member's data
  stat: {path: /var/lib/roster/member/raft.db}
  register: roster_member_data

- name: Join the cluster
  when: not roster_member_data.stat.exists
  block:
    - name: Create a token
      command: roster token create member
      delegate_to: "{{ roster_first_member }}"
      register: roster_token
      no_log: true
    - name: Use the token
      command:
        cmd: >-
          roster join - --data /var/lib/roster/member --name {{ inventory_hostname }}
          --address {{ roster_address }}:7401 --raft-address {{ roster_address }}:7400
        stdin: "{{ roster_token.stdout_lines[0] }}"
      no_log: true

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
