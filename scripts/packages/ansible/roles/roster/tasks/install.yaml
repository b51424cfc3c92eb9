- name: Copy the package
  copy:
    src: "{{ roster_package }}"
    dest: "/var/cache/{{ roster_package | basename }}"
    mode: "0644"
- name: Install the package (Debian)
  apt: {deb: "/var/cache/{{ roster_package | basename }}"}
  when: ansible_facts.os_family == "Debian"
- name: Install the package (RPM)
  dnf: {name: "/var/cache/{{ roster_package | basename }}", disable_gpg_check: true}
  when: ansible_facts.os_family == "RedHat"
- name: Copy the agent's config
  copy: {src: "{{ roster_agent_config }}", dest: /etc/roster/agent.yaml, group: roster-agent, mode: "0640"}
  when: roster_agent_config | length > 0 and "roster_agents" in group_names
  register: roster_agent_config_copied
