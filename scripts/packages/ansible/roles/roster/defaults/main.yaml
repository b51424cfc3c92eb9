# The .deb or .rpm on the machine that runs Ansible.
roster_package: ""
roster_cluster: mail
# A member's name, and the DNS name or IP address at which other hosts reach it. Empty: those of the host.
roster_name: ""
roster_address: ""
# The host whose admin certificate creates join tokens.
roster_first_member: "{{ groups.roster_members | first }}"
# An agent's config to copy, instead of the one that `roster agent join` writes.
roster_agent_config: ""
# Flags of `roster agent join`, such as --storage local.
roster_agent_flags: ""
# Whether agents may start and stop mail daemons. Otherwise they only observe.
roster_agent_acts: false
