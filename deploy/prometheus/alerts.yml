# What an operator should hear of. Each rule has a case in tests/Metrics/cases.py in which it speaks, and one in which it does not.
groups:
  - name: actorbroker
    rules:
      - alert: NodeDown
        expr: up{job="kafka"} == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "The node does not answer for its metrics: it is down, or cannot be reached" }

      - alert: NoController
        expr: sum(kafka_controller_kafkacontroller_activecontrollercount) < 1
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "No node is the controller: lost brokers are not noticed, and nothing can be changed" }

      - alert: PartitionsWithoutLeader
        expr: max(kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "Partitions have no leader: nobody can write or read them" }

      - alert: PartitionsRefuseWrites
        expr: kafka_server_replicamanager_underminisrpartitioncount > 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "Fewer replicas are in sync than min.insync.replicas: producers with acks=all are refused" }

      - alert: PartitionsLackReplicas
        expr: kafka_server_replicamanager_underreplicatedpartitions > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "Not all replicas of the node's partitions are in sync" }

      - alert: RecordsMayBeLost
        expr: increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m]) > 0
        labels: { severity: critical }
        annotations: { summary: "A leader was elected from outside the ISR: records that were acknowledged may be lost" }

      - alert: BrokerFlaps
        expr: sum(increase(actorbroker_controller_brokers_lost_total{unsteady="true"}[30m])) > 0
        labels: { severity: warning }
        annotations: { summary: "A broker is lost again and again, and is given no leaders for a while" }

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
        annotations: { summary: "A data directory has no room but the reserve: producers are refused" }

      - alert: DiskFillsUp
        expr: actorbroker_storage_space_full_after_seconds < 3 * 86400
        for: 30m
        labels: { severity: warning }
        annotations: { summary: "At the rate of the last day the data directory is full within three days" }

      - alert: DiskSlow
        expr: kafka_log_logflushstats_logflushrateandtimems{quantile="0.99"} > 1000
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "The disk takes more than a second to make a log durable" }

      - alert: RecordsDamaged
        expr: actorbroker_storage_corrupt > 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "Damaged records could not be repaired from another replica" }

      - alert: TransactionsHoldReadersBack
        expr: actorbroker_transactions_blocked > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "Readers of committed records stand still behind a transaction that stays open" }

      - alert: ProducersRefused
        expr: sum by (instance) (rate(kafka_server_brokertopicmetrics_failedproducerequests_total{topic=""}[5m])) > 0.05 * sum by (instance) (rate(kafka_server_brokertopicmetrics_totalproducerequests_total{topic=""}[5m]))
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "More than one in twenty appends of producers is refused" }

      - alert: ProducersWait
        expr: kafka_network_requestmetrics_totaltimems{request="Produce",quantile="0.99"} > 1000
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "One in a hundred produce requests takes more than a second" }

      - alert: MemoryOfRequestsUsedUp
        expr: actorbroker_network_buffers_waiting > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "Connections wait for memory: see limits.queued-request-max-bytes" }

      - alert: ProcessorsBusy
        expr: kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent < 0.1
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "The node uses more than nine tenths of the processors" }

      - alert: ActorsBehind
        expr: actorbroker_actors_answer_time_seconds > 5
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "A part of the node takes more than five seconds to answer its messages" }

      - alert: FilesUsedUp
        expr: process_open_fds > 0.85 * process_max_fds
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "The process may soon open no more files and connections" }
