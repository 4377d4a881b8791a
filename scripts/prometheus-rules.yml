# Alerts for clusters of maelraft serve; see docs/cluster/monitoring.md. Each cluster is one job,
# which scrapes each node. "promtool test rules scripts/deploy/testdata/alerts.yml" tests this file.
# The rules are for a scrape_interval from 15 to 60 s, and the same evaluation_interval.
groups:
  - name: maelraft
    rules:
      # A cluster whose nodes are all down has no metrics. It is known by the name of its job, or
      # for an hour by its last metrics.
      - alert: MaelraftNoLeader
        expr: |
          group by (job) (up{job="maelraft"} or last_over_time(maelraft_node_up[1h]))
          unless on (job) maelraft_raft_has_leader == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no leader, and serves no requests."
          description: Run maelraft status, and start the members that are down.

      # This alert is about the symptom, whatever the cause. Its three conditions are:
      #
      # 1. At most half of the voters that hear a leader are ready. The others are left to
      #    MaelraftNoLeader, since one of them may have been removed without learning of it.
      # 2. All requests since the previous scrape have failed. Only that shows a program of --bin
      #    that runs and does not answer. With rate, one failure would count for the whole range.
      #    The range holds two scrapes even if one is late. A series must still exist, because irate
      #    repeats the last rate of a process that has ended. A service's own error is an answer.
      # 3. MaelraftNoLeader is pending, so that a leader that comes and goes resets no delay.
      - alert: MaelraftNotServing
        expr: |
          avg by (job) (
            maelraft_node_ready
            and on (job, instance) maelraft_raft_has_leader == 1
            unless on (job, instance) maelraft_raft_is_voter == 0
          ) <= 0.5
          or (
            sum by (job) (
              irate(maelraft_requests_total{code=~"0|11|13"}[3m]) and maelraft_requests_total
              and on (job, instance) maelraft_raft_has_leader == 1
            ) > 0
            unless sum by (job) (
              irate(maelraft_requests_total{code!~"0|11|13"}[3m]) and maelraft_requests_total
              or irate(maelraft_service_errors_total[3m]) and maelraft_service_errors_total
            ) > 0
          )
          or group by (job) (ALERTS{alertname="MaelraftNoLeader", alertstate="pending"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Requests to {{ $labels.job }} fail, or no majority of its voters is ready."
          description: Run maelraft status. If that is healthy, read the logs of the nodes.

      # The leader judges the voters. Without a leader, a member that no peer hears is down.
      - alert: MaelraftVoterDown
        expr: |
          max by (job, peer) (maelraft_raft_voter_up) == 0
          or (max by (job, peer) (maelraft_link_up{direction="in"}) == 0
            unless on (job) maelraft_raft_voter_up)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} of {{ $labels.job }} is down, cut off or far behind."
          description: Run maelraft status, and start or replace that node.

      # There is an alert for each voter that is down, so that the restarts of several nodes do not
      # add up. A healthy cluster of one or two voters has none. Only a leader has the metric, so
      # after the next failure the alert goes on until MaelraftNoLeader fires.
      - alert: MaelraftNoFailureToSpare
        expr: |
          max by (job, peer) (maelraft_raft_voter_up) == 0
          and on (job)
            sum by (job, instance) (maelraft_raft_voter_up)
            <= floor(count by (job, instance) (maelraft_raft_voter_up) / 2) + 1
        for: 2m
        keep_firing_for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Without {{ $labels.peer }}, {{ $labels.job }} cannot lose another voter."
          description: Restart no other node until maelraft status is healthy.

      - alert: MaelraftDiskTrouble
        expr: maelraft_disk_trouble == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} has a problem: {{ $labels.trouble }}."
          description: maelraft status has the cause; see docs/cluster/troubleshooting.md.

      - alert: MaelraftDiskRepaired
        expr: increase(maelraft_disk_repairs_total[1h]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has repaired its damaged log."
          description: Check its disk; see docs/cluster/troubleshooting.md.

      - alert: MaelraftSnapshotFailing
        expr: maelraft_snapshot_failing == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The service at {{ $labels.instance }} takes no snapshot, so its log grows."
          description: maelraft status has the cause and the remedy.

      - alert: MaelraftReplicasDiffer
        expr: max by (job) (maelraft_compared_members{verdict="differs"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The members of {{ $labels.job }} have different states."
          description: Restart no node; see docs/cluster/troubleshooting.md.

      - alert: MaelraftStateNearLimit
        expr: max by (job) (maelraft_state_bytes / (maelraft_state_limit_bytes > 0)) >= 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} uses {{ humanizePercentage $value }} of its state's limit."
          description: Writes are refused at the limit. Delete data, or raise the limit.

      # A node reports a refusal for a minute, so a single oversized write does not fire this.
      - alert: MaelraftWritesRefused
        expr: max by (job) (maelraft_state_refuses_writes) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} refuses writes for its state's limit."
          description: Delete data, or raise the limit.

      # The delay leaves time for a renewal that replaces the files one after another.
      - alert: MaelraftCertificateFilesUnusable
        expr: maelraft_certificate_files_usable == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "With its certificate files, {{ $labels.instance }} would fail at a restart."
          description: Do not restart it. Correct the files; maelraft status says what is wrong.

      # An automatic renewal may be due at 30 days, and takes a few minutes to arrive.
      - alert: MaelraftCertificateExpiring
        expr: maelraft_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The {{ $labels.certificate }} certificate at {{ $labels.instance }} expires within 30
            days.
          description: Renew it. If the node has refused a renewal, maelraft status says why.
