# Prometheus alert rules for Martlet's health verdict. docs/reference/problems.md describes each problem and what to do about it.
# Several nodes report the same problem, so each rule takes the maximum over the nodes of a job. Use one job for each cluster.
# In the repository, scripts/generate/problem-codes writes the `kind` selectors from the table of problems.
groups:
  - name: martlet
    rules:
      - alert: MartletUnavailable
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind=~"no_controller|no_coordinator|no_leader|no_majority|under_min_isr"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Partitions, coordinators or the controller are unavailable ({{ $labels.kind }})."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletNodeDown
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind=~"node_down|node_unknown|stale_metadata"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.affected_node }} is down or cut off ({{ $labels.kind }})."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletNodesApart
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="nodes_apart"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.affected_node }} cannot forward its clients' requests to another node."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletDiskFull
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="disk_full"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The disk of node {{ $labels.affected_node }} is full, and the node rejects records."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletStalled
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind=~"out_of_files|writes_stalled|replica_stalled|transaction_stalled"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Work on node {{ $labels.affected_node }} makes no progress ({{ $labels.kind }})."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletDamagedData
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind=~"damaged_data|replica_offline"}) > 0
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.affected_node }} has found damaged data on its disk."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletLostHistory
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind=~"lost_history|second_cluster"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.affected_node }} reports {{ $labels.kind }}: acknowledged data may be missing."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletSlowDisk
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="slow_disk"}) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The disk of node {{ $labels.affected_node }} is slow or stalled."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletClockSkew
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="clock_skew"}) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The clock of node {{ $labels.affected_node }} differs from those of the other nodes."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletErasureOverdue
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="erasure_overdue"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.affected_node }} still holds deleted records past their deadline."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletUnderReplicated
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="under_replicated"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Replicas are offline or lagging."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletReplicaFallingBehind
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="replica_falling_behind"}) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Replicas on node {{ $labels.affected_node }} fall further behind instead of catching up."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletTooFewVoters
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="too_few_voters"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The metadata, the coordinators or a partition would not survive the loss of one node."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletMoveStuck
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="move_stuck"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A reassignment or decommission is stuck at node {{ $labels.affected_node }}."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletPlacementBlocked
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind=~"placement_blocked|no_room_to_heal"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Healing, balancing or a decommission cannot proceed."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletRackRisk
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind=~"rack_majority|rack_missing"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The cluster may not survive the loss of a rack ({{ $labels.kind }})."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletDiskFilling
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="disk_filling"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The disk of node {{ $labels.affected_node }} is filling."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletNodeDrained
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="node_drained"}) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.affected_node }} has been drained for an hour."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletNodeLeaving
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="node_leaving"}) > 0
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.affected_node }} has been leaving the cluster for six hours."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletLimitNear
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="limit_near"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.affected_node }} uses 80% of a limit on stored state."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletLimitReached
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="limit_reached"}) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.affected_node }} rejects clients' work because it has reached a limit."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletRebalanceStuck
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="rebalance_stuck"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The rebalance of a consumer group has stalled on node {{ $labels.affected_node }}."
          description: martlet cluster status names the group and the member that it waits for.

      - alert: MartletDeadLettersStalled
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="dead_letters_stalled"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.affected_node }} cannot write the dead letters of a share group."
          description: martlet cluster status names the group and the cause.

      - alert: MartletUnfinishedRecordsDeleted
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="unfinished_records_deleted"}) > 0
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.affected_node }} has deleted records that a share group had not finished."
          description: martlet cluster status names the group and the partition.

      - alert: MartletMirrorFailing
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind=~"mirror_source_down|mirror_stalled|mirror_group_stuck|mirror_source_written"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A mirror needs attention on node {{ $labels.affected_node }} ({{ $labels.kind }})."
          description: martlet mirror status shows the cause and the next command.

      - alert: MartletArchiveNotOwned
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind=~"archive_not_owned|archive_misplaced|archive_ahead"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.affected_node }} writes nothing to tiered storage ({{ $labels.kind }})."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletArchiveIncomplete
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind=~"archive_incomplete|archive_not_restorable"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.affected_node }} has found that objects are missing from tiered storage, or that a restore would fail."
          description: martlet archive verify lists the missing offsets, or the cause.

      - alert: MartletBackgroundWorkFailing
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind=~"job_failing|not_compacted|not_archived|recovery_point_stalled|restore_incomplete|publishing_stalled|publishing_skipped|offsets_topic_stalled"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Background work fails on node {{ $labels.affected_node }} ({{ $labels.kind }})."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletCredentialsUnusable
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind=~"token_keys_missing|token_keys_stale|reload_failed|file_unusable|certificate_rejected|revocation_list_refused|revocation_list_expired"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A certificate, key or token file of node {{ $labels.affected_node }} does not work."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletCertificateExpiring
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="certificate_ends"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A certificate of node {{ $labels.affected_node }} expires within 30 days."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletAuditIncomplete
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="audit_incomplete"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The audit log of node {{ $labels.affected_node }} lacks events."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletWeakerNode
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind=~"serves_no_client|acls_not_enforced"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.affected_node }} has weaker security settings than the cluster ({{ $labels.kind }})."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletSecuritySettings
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind=~"listener_missing|security_differs|anonymous_super_user|mirror_opens_access"}) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The nodes' security settings differ or are unsafe ({{ $labels.kind }})."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletRegistryUnavailable
        expr: max by (job, kind, affected_node) (martlet_health_problems{kind="registry_unavailable"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The schema registry of node {{ $labels.affected_node }} serves only the schemas that it knows."
          description: martlet cluster status shows the details and what to do.

      - alert: MartletOtherProblem
        expr: >-
          max by (job, kind, affected_node) (martlet_health_problems{
            kind!~"no_controller|no_coordinator|no_leader|no_majority|under_min_isr",
            kind!~"under_replicated",
            kind!~"too_few_voters",
            kind!~"node_down|node_unknown|stale_metadata",
            kind!~"nodes_apart",
            kind!~"node_drained",
            kind!~"node_leaving",
            kind!~"move_stuck",
            kind!~"rack_majority|rack_missing",
            kind!~"placement_blocked|no_room_to_heal",
            kind!~"disk_filling",
            kind!~"disk_full",
            kind!~"limit_near",
            kind!~"limit_reached",
            kind!~"audit_incomplete",
            kind!~"certificate_ends",
            kind!~"token_keys_missing|token_keys_stale|reload_failed|file_unusable|certificate_rejected|revocation_list_refused|revocation_list_expired",
            kind!~"job_failing|not_compacted|not_archived|recovery_point_stalled|restore_incomplete|publishing_stalled|publishing_skipped|offsets_topic_stalled",
            kind!~"serves_no_client|acls_not_enforced",
            kind!~"listener_missing|security_differs|anonymous_super_user|mirror_opens_access",
            kind!~"rebalance_stuck",
            kind!~"slow_disk",
            kind!~"clock_skew",
            kind!~"out_of_files|writes_stalled|replica_stalled|transaction_stalled",
            kind!~"replica_falling_behind",
            kind!~"damaged_data|replica_offline",
            kind!~"lost_history|second_cluster",
            kind!~"archive_incomplete|archive_not_restorable",
            kind!~"erasure_overdue",
            kind!~"archive_not_owned|archive_misplaced|archive_ahead",
            kind!~"mirror_source_down|mirror_stalled|mirror_group_stuck|mirror_source_written",
            kind!~"registry_unavailable",
            kind!~"dead_letters_stalled",
            kind!~"unfinished_records_deleted"
          }) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The cluster has a problem of the kind {{ $labels.kind }}."
          description: martlet cluster status shows the details and what to do.

      # A node that is still starting has no verdict yet, so none of the rules above can fire for it.
      - alert: MartletNotReady
        expr: martlet_ready == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is running, but does not serve clients."
          description: The node's /ready page and its log show what it is waiting for.

      # A node that is down reports nothing, and in a cluster of one no other node reports it. Change the job's name if yours differs.
      - alert: MartletNotScraped
        expr: up{job="martlet"} == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}."
          description: Check that the node is running and that its admin port is reachable.

      # Publishing that keeps failing and recovering is never stalled for long, so it is no health problem.
      - alert: MartletSeaweedMQErrors
        expr: >-
          sum by (job, broker) (rate(martlet_seaweedmq_broker_errors_total[5m])) > 0
          or sum by (job, filer) (rate(martlet_seaweedmq_filer_errors_total[5m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Requests to SeaweedFS at {{ $labels.broker }}{{ $labels.filer }} keep failing."
          description: Check that server. The nodes' logs give the reason if publishing fails.
