# The tasks of maintain.yml for one node.
- name: Wait for a grant, or for the end
  ansible.builtin.uri: {url: "{{ api }}/NextMaintenanceNodes", body: {run: "{{ start.json.run }}"}}
  register: next
  until: >-
    400 <= next.status < 500 or next.status == 200 and
    (next.json.nodes | length > 0 or next.json.maintenance.state != "running")
  retries: 1000
  delay: 5
  failed_when: next.status != 200 or next.json.maintenance.state not in ["running", "done"]
- when: next.json.nodes | length > 0
  block:
    - name: Upgrade
      ansible.builtin.apt: {upgrade: safe, update_cache: true} # this also installs a new kernel
      delegate_to: "{{ next.json.nodes[0] }}"
      register: upgrade
      ignore_errors: true
    - name: Reboot
      ansible.builtin.reboot:
      delegate_to: "{{ next.json.nodes[0] }}"
      when: upgrade is succeeded and upgrade is changed
    - name: Report the result
      ansible.builtin.uri:
        url: "{{ api }}/ReportMaintenanceNode"
        body:
          request_id: "{{ (start.json.run ~ next.json.nodes[0]) | to_uuid }}"
          run: "{{ start.json.run }}"
          node: "{{ next.json.nodes[0] }}"
          outcome: "MAINTENANCE_OUTCOME_{{ 'SUCCEEDED' if upgrade is succeeded else 'FAILED' }}"
          no_reboot: "{{ upgrade is not changed }}"
      register: report
      until: 200 <= report.status < 500
      retries: 10
