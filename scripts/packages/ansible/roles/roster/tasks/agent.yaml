- name: Look for the agent's certificate
  stat: {path: /var/lib/roster/agent/certificate.pem}
  register: roster_agent_certificate

- name: Join the cluster, and start the agent
  include_tasks: join.yaml
  vars:
    roster_token_kind: agent
    roster_join: roster agent join - --start {{ roster_agent_flags }}
  when: not roster_agent_certificate.stat.exists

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
