# Alerts on what a member shows at /metrics. Their names are the first words of
# `roster status`; docs/troubleshoot/emergency.md says of each what to do. Scrape every member.
# Most rules count each member that has the newest state, so they also fire if the leader cannot be
# scraped.
# The label `state` is the least that the first word of status says meanwhile.
#
# The label `severity` is page, ticket or info. A page means that a person must act now. It waits for a minute,
# in which Roster repairs most faults. One cause pages once: during an outage, its other signs do not page.
#
# One Prometheus may scrape several clusters if their names or their jobs differ.
# Each rule takes the name from roster_info, and each alert has the labels `job` and `cluster`.
groups:
  - name: roster
    rules:
      - alert: RosterNoQuorum
        # The second and third line are for a cluster of which no member can be scraped: while
        # its members are targets, and for ten minutes after that.
        expr: |
          (max by (job, cluster) (roster_info * on(job, instance) group_left() roster_leader_known
            or last_over_time(roster_info{cluster!=""}[7d]) * on(job, instance) group_left() (up == 0)
            or last_over_time(roster_info{cluster!=""}[10m]) * 0
          ) or on() vector(0)) == 0
        for: 1m
        labels: {severity: page, state: no_quorum}
        annotations:
          summary: NO QUORUM, nodes keep serving
          description: No member that can be scraped knows a leader. Nothing can be changed and nothing is repaired. Start the missing members. If a pool has `users`, do not reboot a node.
      - alert: RosterNoBalancer
        expr: |
          max by (job, cluster) (roster_info * on(job, instance) group_left() roster_status{state="floor_broken"} and on(job, instance) roster_current == 1) == 1
          and on(job, cluster) max by (job, cluster) (roster_balancer_up * on(job, instance) group_left(cluster) roster_info and on(job, instance) roster_current == 1) == 0
        # Roster repairs no balancer, so this waits only for a restart.
        for: 15s
        labels: {severity: page, state: floor_broken}
        annotations:
          summary: no balancer takes clients
          description: Clients cannot reach the nodes. `roster status` names the balancers, and what to repair.
      - alert: RosterFloorBroken
        expr: |
          max by (job, cluster) (roster_info * on(job, instance) group_left() roster_status{state="floor_broken"} and on(job, instance) roster_current == 1) == 1
          unless on(job, cluster) max by (job, cluster) (roster_balancer_up * on(job, instance) group_left(cluster) roster_info and on(job, instance) roster_current == 1) == 0
        for: 1m
        labels: {severity: page, state: floor_broken}
        annotations:
          summary: FLOOR BROKEN
          description: A service has fewer ready nodes than its floor, or users are offline. `roster status` says which and why.
      - alert: RosterUsersOffline
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_offline_user_groups and on(job, instance) roster_current == 1) > 0
        for: 15s
        labels: {severity: info, state: floor_broken}
        annotations:
          summary: some of Dovecot's users cannot log in
          description: Their node is down or sick. `roster status` names it, and says what to type once its host is off.
      - alert: RosterServiceUnserved
        expr: |
          max by (job, cluster, service) (
            (roster_service_ready_nodes == 0 and roster_service_floor > 0 and on(job, instance) roster_current == 1)
            * on(job, instance) group_left(cluster) max by (job, instance, cluster) (roster_info))
        for: 5s
        labels: {severity: info, state: floor_broken}
        annotations:
          summary: no node is ready for {{ $labels.service }}
          description: Nobody serves {{ $labels.service }}.
      - alert: RosterUnsafe
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_unsafe and on(job, instance) roster_current == 1) == 1
        for: 1m
        labels: {severity: page, state: degraded}
        annotations:
          summary: mail may be damaged, or is open to abuse
          description: Mail keeps running, but its setup is not safe. `roster status` names the cause and the fix.
      - alert: RosterVerifyFails
        expr: |
          max by (job, cluster, verifier) (
            (roster_verify_ok == 0 and on(job, instance) roster_current == 1 unless on(job, instance) roster_status{state="floor_broken"} == 1)
            * on(job, instance) group_left(cluster) max by (job, instance, cluster) (roster_info))
        # After a short fault, the next round of the verifier may need over a minute.
        for: 2m
        labels: {severity: page, state: degraded}
        annotations:
          summary: the verifier {{ $labels.verifier }} does not confirm that mail works
          description: A user's work has failed twice in a row, or the verifier does not report. `roster status` names the node and the step.
      - alert: RosterLeaderChanges
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_leader_changes) >= 5
        for: 5m
        labels: {severity: ticket, state: ok}
        annotations:
          summary: leadership changes often
          description: Members answer each other late, as on busy hosts. Each change delays writes for a moment. `roster status` says what to do.
      - alert: RosterFrozen
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_freezes and on(job, instance) roster_current == 1) > 0
        for: 4h
        labels: {severity: ticket, state: frozen}
        annotations:
          summary: FROZEN for over four hours
          description: Nothing is repaired in the frozen scope. `roster status` names the owner, the reason and the end.
      - alert: RosterSafeMode
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_safe_mode and on(job, instance) roster_current == 1) == 1
        for: 1m
        labels: {severity: ticket, state: safe_mode}
        annotations:
          summary: SAFE MODE
          description: So many nodes are down or sick at once that the network or a shared database may be at fault. Roster only starts spares and restores floors. If the nodes have really failed, type `roster safe-mode exit`.
      - alert: RosterMailStranded
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_stranded_messages and on(job, instance) roster_current == 1 unless on(job, instance) roster_status{state="floor_broken"} == 1 unless on(job, instance) roster_maintenance_overdue_nodes > 0) > 0
        for: 5m
        labels: {severity: page, state: degraded}
        annotations:
          summary: mail is queued on a node that is down
          description: No other node can deliver it. `roster status` names the node. Start its host and its agent.
      - alert: RosterMailMayBeStranded
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_stranded_unknown_nodes and on(job, instance) roster_current == 1 unless on(job, instance) roster_status{state="floor_broken"} == 1 unless on(job, instance) roster_maintenance_overdue_nodes > 0 unless on(job, instance) roster_stranded_messages > 0) > 0
        for: 5m
        labels: {severity: page, state: degraded}
        annotations:
          summary: a node that is down has a queue of unknown length
          description: It may have mail that no other node can deliver. `roster status` names the node. Start its host and its agent.
      - alert: RosterDegraded
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_status{state="degraded"} and on(job, instance) roster_current == 1 unless on(job, instance) roster_planned_work == 1) == 1
        for: 10m
        labels: {severity: ticket, state: degraded}
        annotations:
          summary: DEGRADED, floors kept
          description: For ten minutes, a node has been down or sick, or something else has been wrong. `roster status` says what.
      - alert: RosterCertificateExpires
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_certificates_expiring) > 0
        for: 5m
        labels: {severity: ticket, state: degraded}
        annotations:
          summary: a certificate ends soon
          description: After its end, its owner cannot connect. `roster status` names it and says what to do.
      - alert: RosterMailCertificate
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_mail_certificate_warnings) > 0
        for: 5m
        labels: {severity: ticket, state: ok}
        annotations:
          summary: a mail server's certificate needs a renewal or a reload
          description: Clients fail once it has expired. `roster status` names the node, the file and the time.
      - alert: RosterPlanWaits
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_plans_pending and on(job, instance) roster_current == 1) > 0
        for: 5m
        labels: {severity: ticket, state: ok}
        annotations:
          summary: a plan waits for approval
          description: policy says `approve`. `roster plan list` shows what Roster would do.
      - alert: RosterCanaryFailed
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_canary_failed and on(job, instance) roster_current == 1) == 1
        for: 1m
        labels: {severity: ticket, state: degraded}
        annotations:
          summary: the canary of a rollout failed
          description: The new topology has failed on its first nodes, and the rollout waits. `roster rollout resume` or `roster rollout abort`.
      - alert: RosterRolloutPaused
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_rollout{state="paused"} and on(job, instance) roster_current == 1) == 1
        for: 4h
        labels: {severity: ticket, state: ok}
        annotations:
          summary: a rollout has been paused for over four hours
          description: Somebody may have forgotten it. `roster status` names who paused it and why; `roster rollout resume` or `roster rollout abort`.
      - alert: RosterNodesMissing
        expr: max by (job, cluster, pool) (roster_pool_missing_nodes * on(job, instance) group_left(cluster) roster_info and on(job, instance) roster_current == 1) > 0
        for: 10m
        labels: {severity: ticket, state: ok}
        annotations:
          summary: the cluster is too small for its load
          description: Pool {{ $labels.pool }} lacks {{ $value }} nodes. `roster explain {{ $labels.pool }}` says which kind. Add them.
      - alert: RosterPoolOverloaded
        expr: max by (job, cluster, pool) (roster_pool_limited * on(job, instance) group_left(cluster) roster_info and on(job, instance) roster_current == 1 unless on(job, instance, pool) roster_pool_missing_nodes > 0) == 1
        for: 10m
        labels: {severity: ticket, state: degraded}
        annotations:
          summary: a pool does not get the nodes that its load needs
          description: The nodes of pool {{ $labels.pool }} are above their target. `roster status` says what holds the pool back.
      - alert: RosterHostNotBack
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_maintenance_overdue_nodes and on(job, instance) roster_current == 1 unless on(job, instance) roster_status{state="floor_broken"} == 1) > 0
        for: 30s
        labels: {severity: page, state: degraded}
        annotations:
          summary: a host did not come back from a maintenance
          description: Its agent or its member has been away for longer than allowed. `roster maintenance status` names it.
      - alert: RosterMaintenanceStopped
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_maintenance_stopped and on(job, instance) roster_current == 1) == 1
        for: 5m
        labels: {severity: ticket, state: ok}
        annotations:
          summary: a maintenance has stopped
          description: A node failed and stays drained. `roster maintenance status` says why.
      - alert: RosterMaintenanceUnattended
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_maintenance_unattended and on(job, instance) roster_current == 1) == 1
        for: 1h
        labels: {severity: ticket, state: ok}
        annotations:
          summary: a maintenance has had no caller for an hour
          description: No work begins. `roster maintenance status` says who must act.
      - alert: RosterPlannedWorkLasts
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_planned_work and on(job, instance) roster_current == 1) == 1 unless on(job, cluster) max by (job, cluster) (roster_info * on(job, instance) group_left() (roster_status{state="degraded"} + on(job, instance) roster_survives_unkept)) == 0
        for: 24h
        labels: {severity: ticket, state: ok}
        annotations:
          summary: planned work has left the cluster short for a day
          description: Somebody may have forgotten a drained node. `roster status` names it, and who drained it.
      - alert: RosterPromiseBroken
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_survives_unkept and on(job, instance) roster_current == 1 unless on(job, instance) roster_planned_work == 1) > 0
        for: 30m
        labels: {severity: ticket, state: ok}
        annotations:
          summary: the cluster would not survive what its topology promises
          description: With the present nodes, the cluster would not survive a loss that `survives` names. `roster survive` shows which loss would cost what, and the fix.
      - alert: RosterMemberSilent
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_members{state="silent"} and on(job, instance) roster_current == 1 unless on(job, instance) roster_members{state="silent"} <= on(job, instance) roster_planned_outage_members) > 0
        for: 1m
        labels: {severity: ticket, state: degraded}
        annotations:
          summary: a member does not answer
          description: One more loss may cost the quorum. `roster status` names the member.
      - alert: RosterMemberDiverged
        expr: max by (job, cluster) (roster_info * on(job, instance) group_left() roster_members{state="diverged"}) > 0
        for: 1m
        labels: {severity: ticket, state: degraded}
        annotations:
          summary: a member has another state than most members
          description: It may answer wrongly, and would plan wrongly if it led. `roster member list` names it. Replace it with `roster join --replace`.
