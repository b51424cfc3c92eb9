- name: Copy the agent's config
  copy: {src: "{{ roster_agent_config }}", dest: /etc/roster/agent.yaml, group: roster-agent, mode: "0640"}
  when: roster_agent_config | length > 0
  register: roster_agent_config_copied

- name: Look for the agent's certificate
  stat: {path: /var/lib/roster/agent/certificate.pem}
  register: roster_agent_certificate

- name: Join the cluster
  when: not roster_agent_certificate.stat.exists
  block:
    - name: Create a token
      command: roster token create agent
      delegate_to: "{{ roster_first_member }}"
      register: roster_token
      no_log: true
    - name: Use the token
      command:
        cmd: roster agent join -
        stdin: "{{ roster_token.stdout_lines[0] }}"
      no_log: true

- name: Let the agent act
  when: roster_agent_acts | bool
  block:
    - name: Install nftables for the gate
      package: {name: nftables}
    - name: Ask whether the agent has its rights and its gate
      shell: test -L /etc/systemd/system/roster-agent.service.d/observe.conf && systemctl is-enabled roster-gate
      register: roster_agent_rights
      check_mode: false
      changed_when: false
      failed_when: false
    # The gate must start before the units in the config, so a new config needs this too.
    - name: Give the agent its rights, and enable the gate
      command: roster agent enable --act
      when: roster_agent_rights.rc != 0 or roster_agent_config_copied is changed

- name: Start the agent
  systemd: {name: roster-agent, enabled: true, state: started}

- name: Let the agent read its config again
  systemd: {name: roster-agent, state: reloaded}
  when: roster_agent_config_copied is changed
