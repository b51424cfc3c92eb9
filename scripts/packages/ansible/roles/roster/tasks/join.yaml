# Runs the command roster_join. It gets a token of roster_token_kind, unless that is empty.
- name: Create a token
  command: roster token create {{ roster_token_kind }}
  delegate_to: "{{ roster_first_member }}"
  register: roster_token
  no_log: true
  when: roster_token_kind | length > 0

# With JSON, the command prints tokens only to its standard output.
- name: Run the command
  command:
    cmd: "{{ roster_join }} -o json"
    stdin: "{{ roster_token.stdout_lines[0] | default(omit) }}"
  register: roster_joined
  no_log: true
  failed_when: false

- name: Show why it has failed
  fail: {msg: "{{ roster_joined.stderr | default(roster_joined.msg, true) }}"}
  when: roster_joined.rc | default(0) != 0
