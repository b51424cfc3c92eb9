# Upgrades all hosts in a maintenance, and reboots those on which a package has changed. It needs next-node.yml
# beside it. The inventory must name the hosts by their node ids.
- hosts: localhost
  gather_facts: false
  vars:
    api: https://m1.example.org:7402/roster.v1.MaintenanceService
    folder: "{{ lookup('env', 'HOME') }}/.config/roster"
  module_defaults:
    ansible.builtin.uri:
      method: POST
      body_format: json
      ca_path: "{{ folder }}/ca.pem"
      client_cert: "{{ folder }}/certificate.pem"
  tasks:
    - name: Start the maintenance
      ansible.builtin.uri:
        url: "{{ api }}/StartMaintenance"
        body: {settings: {work: MAINTENANCE_WORK_REBOOT, queue: MAINTENANCE_QUEUE_KEEP}}
      register: start
    - name: Read its nodes
      ansible.builtin.uri: {url: "{{ api }}/GetMaintenance", body: {stale: false}}
      register: planned
    - name: Work on each node, and wait for the end
      ansible.builtin.include_tasks: next-node.yml
      loop: "{{ range(planned.json.maintenance.nodes | length + 1) | list }}"
