# Alerting rules. tests/Suites/Metrics/cases.py has a firing and a non-firing case for each rule.
# A condition of the whole cluster fires once, not on each node. docs/operations/troubleshooting.md has a section for each alert.
groups:
  - name: actorbroker
    rules:
      - alert: NodeDown
        expr: up{job="kafka"} == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "The node cannot be scraped: it is down or unreachable" }

      - alert: NoController
        expr: sum(kafka_controller_kafkacontroller_activecontrollercount) < 1
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "No active controller: broker failures go undetected and metadata cannot change" }

      - alert: PartitionsWithoutLeader
        expr: max(kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "Partitions have no leader: clients cannot produce to or consume from them" }

      - alert: PartitionsRefuseWrites
        expr: sum by (job) (kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "Fewer replicas are in sync than min.insync.replicas: writes with acks=all are rejected" }

      - alert: PartitionsLackReplicas
        expr: sum by (job) (kafka_server_replicamanager_underreplicatedpartitions) > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "Partitions are under-replicated: actorbroker doctor names the broker" }

      - alert: RecordsMayBeLost
        expr: increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m]) > 0
        labels: { severity: critical }
        annotations: { summary: "A leader was elected from outside the ISR: acknowledged records may be lost" }

      - alert: BrokerFlaps
        expr: sum(increase(actorbroker_controller_brokers_lost_total{unsteady="true"}[30m])) > 0
        labels: { severity: warning }
        annotations: { summary: "A broker keeps dropping out and is temporarily avoided in leader elections" }

      - alert: DirectoryFailed
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        labels: { severity: critical }
        annotations: { summary: "A data directory failed: its replicas are offline until the node is restarted" }

      - alert: ReplicasOffline
        expr: kafka_server_replicamanager_offlinereplicacount > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "Replicas failed and stay offline until the node is restarted" }

      - alert: DiskFull
        expr: actorbroker_storage_directories_full > 0
        labels: { severity: critical }
        annotations: { summary: "A data directory has only reserved space left: produce requests are rejected" }

      - alert: DiskFillsUp
        expr: actorbroker_storage_space_full_after_seconds < 3 * 86400
        for: 30m
        labels: { severity: warning }
        annotations: { summary: "At the last day's growth rate, the data directory will be full within three days" }

      - alert: DiskSlow
        expr: kafka_log_logflushstats_logflushrateandtimems{quantile="0.99"} > 1000
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "The p99 log flush time exceeds one second" }

      - alert: BrokerDiskHung
        expr: actorbroker_health_disk_hung > 0
        labels: { severity: critical }
        annotations: { summary: "Broker {{ $labels.broker }} has a hung disk: its syncs do not return" }

      - alert: BrokerDiskSlow
        expr: actorbroker_health_disk_slow > 0
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "Broker {{ $labels.broker }} has a slow disk: its syncs exceed cluster.health.slow-sync-threshold" }

      # Over five minutes, because a demotion can end within seconds.
      - alert: BrokerDemoted
        expr: max_over_time(actorbroker_health_demoted[5m]) > 0
        labels: { severity: warning }
        annotations: { summary: "Broker {{ $labels.broker }} lost its leaderships because its disk was slow or hung" }

      - alert: BrokerClockWrong
        expr: actorbroker_health_clock_offset_seconds and actorbroker_health_clock_wrong > 0
        labels: { severity: critical }
        annotations: { summary: "The clock of broker {{ $labels.broker }} is off by {{ $value | humanizeDuration }}: retention is suspended" }

      - alert: RetentionSuspended
        expr: actorbroker_health_retention_suspended > 0 unless actorbroker_health_clock_wrong > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "No majority confirms the clock of broker {{ $labels.broker }}: retention is suspended" }

      - alert: RecordsDamaged
        expr: actorbroker_storage_corrupt > 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "Corrupt records could not be repaired from another replica" }

      - alert: TransactionsHoldReadersBack
        expr: actorbroker_transactions_blocked > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "A long-running transaction is blocking read_committed consumers" }

      - alert: ProducersRefused
        expr: sum by (instance) (rate(kafka_server_brokertopicmetrics_failedproducerequests_total{topic=""}[5m])) > 0.05 * sum by (instance) (rate(kafka_server_brokertopicmetrics_totalproducerequests_total{topic=""}[5m]))
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "More than 5% of produce requests fail" }

      - alert: ProducersWait
        expr: kafka_network_requestmetrics_totaltimems{request="Produce",quantile="0.99"} > 1000
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "The p99 produce latency exceeds one second" }

      - alert: MemoryOfRequestsUsedUp
        expr: actorbroker_network_buffers_waiting > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "Connections are waiting for request memory: see limits.queued-request-max-bytes" }

      - alert: ProcessorsBusy
        expr: kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent < 0.1
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "The node's CPU usage exceeds 90%" }

      - alert: ActorsBehind
        expr: actorbroker_actors_answer_time_seconds > 5
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "A node component takes more than five seconds to respond to messages" }

      # An average, because automatic restarts clear the gauge briefly.
      - alert: ConnectorTasksFailed
        expr: avg_over_time((max by (job, connector) (kafka_connect_worker_connector_failed_task_count) > bool 0)[5m:15s]) > 0.5
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "A connector's tasks keep failing: see actorbroker connectors describe" }

      # A connector whose tasks fail too has only the alert above.
      - alert: ConnectorFailed
        expr: max by (job, connector) (kafka_connect_connector_status{status="failed"}) unless max by (job, connector) (kafka_connect_worker_connector_failed_task_count) > 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "A connector has failed: see actorbroker connectors describe" }

      - alert: QueryFailing
        expr: max by (job, query) (actorbroker_sql_query_status{status="error"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "A persistent SQL query keeps failing: EXPLAIN shows its errors" }

      # Exclude the queues that are meant to drop messages, such as those with a TTL and without a dead-letter exchange.
      - alert: QueueDropsMessages
        expr: sum by (job, vhost, queue) (increase(actorbroker_queue_dropped_total[10m])) > 0
        labels: { severity: warning }
        annotations: { summary: "A queue drops expired, rejected or overflowing messages: give it a dead-letter exchange" }

      - alert: QueueGrowsWithoutConsumers
        expr: >-
          max by (job, vhost, queue) (delta(actorbroker_queue_ready[15m])) > 0
          and max by (job, vhost, queue) (max_over_time(actorbroker_queue_consumers[15m])) == 0
          unless sum by (job, vhost, queue) (increase(actorbroker_queue_acknowledged_total[15m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "A queue keeps growing and has no consumer: start its consumer, or set a length limit" }

      - alert: EntityHasDeadLetters
        expr: max by (job, vhost, queue) (actorbroker_queue_dead_letters) > 0
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "A Service Bus entity has dead letters: find the cause with actorbroker queues peek, then replay or purge them" }

      - alert: TransientQueuesNearlyFull
        expr: actorbroker_queues_transient_bytes / actorbroker_queues_transient_limit_bytes > 0.8
        for: 2m
        labels: { severity: warning }
        annotations: { summary: "Transient queues will soon spill to disk: consume them, or raise queues.max-transient-memory" }

      - alert: TransientQueuesWillBlock
        expr: actorbroker_queues_transient_disk_bytes / actorbroker_queues_transient_disk_limit_bytes > 0.8
        for: 2m
        labels: { severity: warning }
        annotations: { summary: "Transient queues will soon block publishers: consume them, or raise queues.max-transient-disk" }

      - alert: MqttDropsMessages
        expr: >-
          sum by (job, reason) (increase(actorbroker_mqtt_dropped_total{reason=~"unconfirmed|queue_full|retention|retained_full|invalid_key"}[10m])) > 0
        labels: { severity: warning }
        annotations: { summary: "MQTT messages are dropped: actorbroker doctor shows what to change" }

      - alert: MqttRetainedNearlyFull
        expr: actorbroker_mqtt_retained_bytes / actorbroker_mqtt_retained_limit_bytes > 0.8
        for: 2m
        labels: { severity: warning }
        annotations: { summary: "Retained MQTT messages will soon be rejected: delete some, or raise mqtt.max-retained-size" }

      # Queries, dropped messages and the status of backups have their own alerts.
      - alert: ServiceUnhealthy
        expr: max by (job, service) (actorbroker_service_problems{check!~"queries|drops"} unless actorbroker_service_problems{service="backup",check="state"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "A built-in service has failed or cannot work: actorbroker doctor shows the reason" }

      # By link and not by node, so that a leader change does not restart these alerts.
      - alert: MirrorPartitionsStopped
        expr: sum by (job, link) (actorbroker_mirroring_partitions_stopped) > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "Mirror partitions have stopped: actorbroker links describe shows the reason and the fix" }

      # Set the threshold to the data loss that a failover may cause. Paused mirrors do not count.
      - alert: MirrorLagHigh
        expr: max by (job, link) (actorbroker_mirroring_lag_seconds) > 60
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "A cluster link is more than a minute behind its source, or cannot reach it" }

      - alert: RemoteStoreUnavailable
        expr: min by (job) (avg_over_time(actorbroker_tiering_store_available[2m])) < 0.5
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "Requests to the remote store fail, so segments accumulate on disk: actorbroker doctor shows the error" }

      - alert: RemoteObjectsDamaged
        expr: sum by (job) (actorbroker_tiering_objects_damaged) > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "Objects in the remote store are corrupt or missing: actorbroker doctor names them" }

      # By cluster, because every node reports the same record.
      - alert: MessagesLost
        expr: max by (job, kind) (actorbroker_losses_unacknowledged) > 0
        labels: { severity: critical }
        annotations: { summary: "Acknowledged messages were lost: actorbroker losses shows which, and acknowledges them" }

      # By cluster, because every broker reports the same backups. The age is absent while no broker can read the status.
      - alert: BackupStale
        expr: max by (job) (actorbroker_backup_max_age_seconds) unless min by (job) (actorbroker_backup_age_seconds) <= max by (job) (actorbroker_backup_max_age_seconds)
        for: 5m
        labels: { severity: critical }
        annotations: { summary: "The last good backup is older than backup.max-age: actorbroker doctor shows the reason" }

      - alert: BackupFailing
        expr: max by (job) (actorbroker_backup_consecutive_failures) > 0
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "Scheduled backups keep failing: actorbroker doctor shows the error" }

      # The first certificate of the chain to expire counts, which may be an issuer's.
      - alert: CertificateExpiresSoon
        expr: min by (job, use) (actorbroker_certificate_renewal_due_seconds) <= time() and min by (job, use) (actorbroker_certificate_expiry_seconds) > time()
        for: 30m
        labels: { severity: warning }
        annotations: { summary: "A certificate expires soon: actorbroker doctor names it" }

      - alert: CertificateExpired
        expr: min by (job, use) (actorbroker_certificate_expiry_seconds) <= time()
        labels: { severity: critical }
        annotations: { summary: "A certificate has expired: new connections fail" }

      - alert: CertificateNotReloaded
        expr: max by (job, use) (actorbroker_certificate_reload_failed) > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "Changed TLS files cannot be loaded: the node uses the previous ones, and would not start again" }

      - alert: PeersRejected
        expr: max by (job) (actorbroker_peers_rejected) > 0
        for: 2m
        labels: { severity: warning }
        annotations: { summary: "Handshakes on the cluster port keep failing: actorbroker doctor shows the peer and the reason" }

      - alert: AdvertisedAddressWrong
        expr: max by (job) (actorbroker_listeners_misadvertised) > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "A broker advertises an address that does not lead to it" }

      # Longer than a rolling restart that changes a setting.
      - alert: SettingsDiffer
        expr: max by (job, role) (actorbroker_settings_digest) != min by (job, role) (actorbroker_settings_digest)
        for: 30m
        labels: { severity: warning }
        annotations: { summary: "Nodes have different values for settings that should agree: actorbroker doctor lists them" }

      # Longer than network.failing-client-window, so that a single burst of failures does not fire it.
      - alert: ClientsFailing
        expr: sum by (job, kind) (actorbroker_clients_failing) > 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "A client keeps failing: actorbroker doctor names it and the reason" }

      - alert: FilesUsedUp
        expr: process_open_fds > 0.85 * process_max_fds
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "The process is using more than 85% of its file descriptor limit" }

  # By group, because its coordinator can move. Exclude the groups that are meant to be behind, such as nightly jobs.
  - name: actorbroker-lag
    rules:
      # Set the threshold to the delay that your applications tolerate. A replay that catches up within an hour does not count.
      - alert: GroupLagHigh
        expr: max by (job, group) (actorbroker_group_lag_seconds) > 900 unless min by (job, group) (actorbroker_group_catch_up_seconds) < 3600
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "A group is more than 15 minutes behind: actorbroker groups describe shows why" }

      - alert: GroupStalled
        expr: max by (job, group, cause) (max_over_time(actorbroker_group_lag_cause{cause!="paused"}[1m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "A group is stuck or falling behind: actorbroker doctor names the member, partition or transaction" }

      - alert: GroupNearRetention
        expr: max by (job, group) (actorbroker_group_retention_at_risk) > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "Retention will soon delete records that a group has not read: raise the topic's retention" }

      - alert: GroupMissedRecords
        expr: max by (job, group) (actorbroker_group_deleted_records) > 0
        labels: { severity: critical }
        annotations: { summary: "Records were deleted before a group read them: actorbroker doctor shows which" }

      - alert: QueueLagHigh
        expr: max by (job, vhost, queue) (actorbroker_queue_lag_seconds) > 900 and max by (job, vhost, queue) (actorbroker_queue_consumers) > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "A queue has consumers, and a message has been ready or unacknowledged for more than 15 minutes" }
