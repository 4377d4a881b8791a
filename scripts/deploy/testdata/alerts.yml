# Cases for "promtool test rules", in virtual time. Each lists all alerts that fire at some moment.
# TestAlerts in maelstrom/internal/server has the outages, with the metrics of real nodes.
rule_files: [../../prometheus-rules.yml]
evaluation_interval: 30s
tests:
  - name: each restart takes 90 s, and the next follows at once
    interval: 30s
    input_series:
      - {series: 'maelraft_raft_has_leader{job="maelraft"}', values: 1x12}
      - {series: 'maelraft_raft_voter_up{job="maelraft",peer="n1"}', values: 0 0 0 1x9}
      - {series: 'maelraft_raft_voter_up{job="maelraft",peer="n2"}', values: 1 1 1 0 0 0 1x6}
      - {series: 'maelraft_raft_voter_up{job="maelraft",peer="n3"}', values: 1x5 0 0 0 1x3}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 6m}

  - name: healthy clusters of one and two voters, and one of five without a voter
    interval: 30s
    input_series:
      - {series: 'maelraft_raft_voter_up{job="one",peer="n1"}', values: 1x6}
      - {series: 'maelraft_raft_voter_up{job="two",peer="n1"}', values: 1x6}
      - {series: 'maelraft_raft_voter_up{job="two",peer="n2"}', values: 1x6}
      - {series: 'maelraft_link_up{job="two",peer="learner",direction="in"}', values: 0x6}
      - {series: 'maelraft_raft_voter_up{job="five",peer="n1"}', values: 1x6}
      - {series: 'maelraft_raft_voter_up{job="five",peer="n2"}', values: 1x6}
      - {series: 'maelraft_raft_voter_up{job="five",peer="n3"}', values: 1x6}
      - {series: 'maelraft_raft_voter_up{job="five",peer="n4"}', values: 1x6}
      - {series: 'maelraft_raft_voter_up{job="five",peer="n5"}', values: 0x6}
    promql_expr_test:
      - expr: &firing count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="MaelraftVoterDown",job="five"}', value: 1}

  - name: a second voter fails, and a critical alert fires throughout
    interval: 30s
    input_series:
      - {series: 'up{job="maelraft"}', values: 1x12}
      - {series: 'maelraft_raft_has_leader{job="maelraft"}', values: 1x5 0x6}
      - {series: 'maelraft_raft_voter_up{job="maelraft",peer="n1"}', values: 1x5 stale}
      - {series: 'maelraft_raft_voter_up{job="maelraft",peer="n2"}', values: 1x5 stale}
      - {series: 'maelraft_raft_voter_up{job="maelraft",peer="n3"}', values: 0x5 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="MaelraftNoFailureToSpare",job="maelraft"}', value: 1}
      - expr: *firing
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="MaelraftNoLeader",job="maelraft"}', value: 1}

  - name: all nodes are down
    interval: 30s
    input_series:
      - {series: 'up{job="maelraft"}', values: 0x300}
      - {series: 'up{job="web"}', values: 0x300}
      - {series: 'maelraft_node_up{job="store"}', values: 1 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="MaelraftNoLeader",job="maelraft"}', value: 1}
          - {labels: '{alertname="MaelraftNoLeader",job="store"}', value: 1}
      - expr: *firing
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="MaelraftNoLeader",job="maelraft"}', value: 1}

  - name: a leader comes and goes, and no read succeeds
    interval: 30s
    input_series:
      - {series: 'maelraft_node_up{job="store"}', values: 1x4}
      - {series: 'maelraft_node_ready{job="store"}', values: 0x4}
      - {series: 'maelraft_raft_has_leader{job="store"}', values: 1 0 1 0 1}
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="MaelraftNotServing",job="store"}', value: 1}

  - name: the last successes of a node that is down do not delay the alert
    interval: 30s
    input_series:
      - {series: 'maelraft_requests_total{job="store",instance="n1",code="ok"}', values: 1 2 stale}
      - {series: 'maelraft_requests_total{job="store",instance="n2",code="0"}', values: 0 0+1x3}
      - {series: 'maelraft_raft_has_leader{job="store",instance="n2"}', values: 1x4}
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="MaelraftNotServing",job="store"}', value: 1}

  - name: with a scrape every 60 s, the one at 4 min is late
    interval: 1s
    input_series:
      - {series: 'maelraft_raft_has_leader{job="store"}', values: 1x300}
      - series: 'maelraft_requests_total{job="store",code="0"}'
        values: 1 _x59 2 _x58 3 _x60 4 _x60 5
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="MaelraftNotServing",job="store"}', value: 1}

  - name: with a scrape every 15 s, a request fails before a restart, and none follows
    interval: 15s
    input_series:
      - {series: 'maelraft_raft_has_leader{job="store"}', values: 1x20}
      - {series: 'maelraft_requests_total{job="store",code="11"}', values: 1 1 2 stale}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 5m}

  - name: what only looks like an outage
    interval: 30s
    input_series:
      - {series: 'maelraft_node_up{job="one failed request"}', values: 1x12}
      - {series: 'maelraft_raft_has_leader{job="one failed request"}', values: 1x12}
      - {series: 'maelraft_requests_total{job="one failed request",code="11"}', values: 1 1 2x10}
      - {series: 'maelraft_node_up{job="some fail"}', values: 1x12}
      - {series: 'maelraft_raft_has_leader{job="some fail"}', values: 1x12}
      - {series: 'maelraft_requests_total{job="some fail",code="11"}', values: 1+9x12}
      - {series: 'maelraft_requests_total{job="some fail",code="20"}', values: 1+1x12}
      - {series: 'maelraft_node_ready{job="removed unawares",instance="n1"}', values: 1x12}
      - {series: 'maelraft_raft_has_leader{job="removed unawares",instance="n1"}', values: 1x12}
      - {series: 'maelraft_node_ready{job="removed unawares",instance="n2"}', values: 0x12}
      - {series: 'maelraft_raft_has_leader{job="removed unawares",instance="n2"}', values: 0x12}
      - {series: 'maelraft_raft_is_voter{job="removed unawares",instance="n2"}', values: 1x12}
      - {series: 'maelraft_state_refuses_writes{job="one large write"}', values: 0 1 1 1 0x8}
      - {series: 'maelraft_certificate_files_usable{job="slow renewal"}', values: 1 0x7 1x3}
      # The nodes of Maelstrom have only the metrics of Raft.
      - {series: 'up{job="maelraft"}', values: 1x12}
      - {series: 'maelraft_raft_has_leader{job="maelraft"}', values: 1x12}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 6m}

  - name: the problems of nodes that run
    interval: 30s
    input_series:
      - {series: 'maelraft_disk_trouble{job="bad",trouble="full"}', values: 1x10}
      - {series: 'maelraft_disk_trouble{job="good",trouble="full"}', values: 0x10}
      - {series: 'maelraft_disk_repairs_total{job="bad"}', values: 0 1x9}
      - {series: 'maelraft_disk_repairs_total{job="good"}', values: 1x10}
      - {series: 'maelraft_snapshot_failing{job="bad"}', values: 1x10}
      - {series: 'maelraft_snapshot_failing{job="good"}', values: 0x10}
      - {series: 'maelraft_compared_members{job="bad",verdict="differs"}', values: 1x10}
      - {series: 'maelraft_compared_members{job="good",verdict="differs"}', values: 0x10}
      - {series: 'maelraft_compared_members{job="good",verdict="unknown"}', values: 1x10}
      - {series: 'maelraft_state_bytes{job="bad"}', values: 80x10}
      - {series: 'maelraft_state_limit_bytes{job="bad"}', values: 100x10}
      - {series: 'maelraft_state_bytes{job="good"}', values: 79x10}
      - {series: 'maelraft_state_limit_bytes{job="good"}', values: 100x10}
      - {series: 'maelraft_certificate_expiry_timestamp_seconds{job="bad"}', values: 2500000x10}
      - {series: 'maelraft_certificate_expiry_timestamp_seconds{job="good"}', values: 2600000x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="MaelraftDiskTrouble",job="bad"}', value: 1}
          - {labels: '{alertname="MaelraftDiskRepaired",job="bad"}', value: 1}
          - {labels: '{alertname="MaelraftSnapshotFailing",job="bad"}', value: 1}
          - {labels: '{alertname="MaelraftReplicasDiffer",job="bad"}', value: 1}
          - {labels: '{alertname="MaelraftStateNearLimit",job="bad"}', value: 1}
          - {labels: '{alertname="MaelraftCertificateExpiring",job="bad"}', value: 1}
