"""Makes the cases of promtool for deploy/prometheus/alerts.yml: for each rule series in which it speaks, and series in which it does not.

    cases.py RULES OUT      writes OUT, which `promtool test rules` takes; fails when a rule has no case
"""
import json
import os
import re
import sys

NODE = 'job="kafka",instance="node-1:9404"'
BROKER = NODE + ',broker="2"'
# What Prometheus makes of the templates in the summaries.
TEMPLATES = {"{{ $labels.broker }}": "2", "{{ $value | humanizeDuration }}": "-1m 30s"}
LINK = NODE + ',link="east"'
GROUP = NODE + ',group="billing"'
QUEUE = NODE + ',vhost="/",queue="orders"'
MOVED_LINK = LINK.replace("node-1", "node-2")
OTHER = NODE.replace("node-1", "node-2")
PRODUCE = NODE + ',request="Produce",quantile="0.99"'
EXPIRY = f'actorbroker_certificate_expiry_seconds{{{NODE},use="cluster.tls"}}'
DUE = EXPIRY.replace("expiry", "renewal_due")
RELOAD = f'actorbroker_certificate_reload_failed{{{NODE},use="cluster.tls"}}'
DIGEST = f'actorbroker_settings_digest{{{NODE},role="broker"}}'
FAILING = f'actorbroker_clients_failing{{{NODE},kind="denied"}}'
# A rule's name; the series that make it speak; those that do not; the labels of the alert but its severity. Values are of one minute each, for an hour.
CASES = {
    "NodeDown": ({f"up{{{NODE}}}": "1x5 0x55"}, {f"up{{{NODE}}}": "1x60"}, "node"),
    "NoController": (
        {f"kafka_controller_kafkacontroller_activecontrollercount{{{NODE}}}": "0x60"},
        {f"kafka_controller_kafkacontroller_activecontrollercount{{{NODE}}}": "0x60", 'kafka_controller_kafkacontroller_activecontrollercount{job="kafka",instance="node-2:9404"}': "1x60"}, "none"),
    "PartitionsWithoutLeader": ({f"kafka_controller_kafkacontroller_offlinepartitionscount{{{NODE}}}": "2x60"}, {f"kafka_controller_kafkacontroller_offlinepartitionscount{{{NODE}}}": "0x60"}, "none"),
    "PartitionsRefuseWrites": ({f"kafka_server_replicamanager_underminisrpartitioncount{{{NODE}}}": "1x60"}, {f"kafka_server_replicamanager_underminisrpartitioncount{{{NODE}}}": "0x60"}, "cluster"),
    # A node that is restarted now and then is no alert.
    "PartitionsLackReplicas": ({f"kafka_server_replicamanager_underreplicatedpartitions{{{NODE}}}": "5x60"}, {f"kafka_server_replicamanager_underreplicatedpartitions{{{NODE}}}": "0x56 5x3"}, "cluster"),
    "RecordsMayBeLost": ({f"kafka_controller_controllerstats_uncleanleaderelections_total{{{NODE}}}": "0x55 1x5"}, {f"kafka_controller_controllerstats_uncleanleaderelections_total{{{NODE}}}": "0x5 1x55"}, "node"),
    "BrokerFlaps": (
        {f'actorbroker_controller_brokers_lost_total{{{NODE},broker="2",unsteady="true"}}': "0x50 1x10"},
        {f'actorbroker_controller_brokers_lost_total{{{NODE},broker="2",unsteady="true"}}': "0x60", f'actorbroker_controller_brokers_lost_total{{{NODE},broker="2",unsteady="false"}}': "0x50 1x10"}, "none"),
    "DirectoryFailed": ({f"kafka_log_logmanager_offlinelogdirectorycount{{{NODE}}}": "1x60"}, {f"kafka_log_logmanager_offlinelogdirectorycount{{{NODE}}}": "0x60"}, "node"),
    "ReplicasOffline": ({f"kafka_server_replicamanager_offlinereplicacount{{{NODE}}}": "3x60"}, {f"kafka_server_replicamanager_offlinereplicacount{{{NODE}}}": "0x60"}, "node"),
    "DiskFull": ({f"actorbroker_storage_directories_full{{{NODE}}}": "1x60"}, {f"actorbroker_storage_directories_full{{{NODE}}}": "0x60"}, "node"),
    "DiskFillsUp": ({f"actorbroker_storage_space_full_after_seconds{{{NODE}}}": "172800x60"}, {f"actorbroker_storage_space_full_after_seconds{{{NODE}}}": "315360000x60"}, "node"),
    "DiskSlow": (
        {f'kafka_log_logflushstats_logflushrateandtimems{{{NODE},quantile="0.99"}}': "1500x60"},
        {f'kafka_log_logflushstats_logflushrateandtimems{{{NODE},quantile="0.99"}}': "15x60", f'kafka_log_logflushstats_logflushrateandtimems{{{NODE},quantile="0.999"}}': "1500x60"}, 'quantile="0.99"'),
    "BrokerDiskHung": (
        {f"actorbroker_health_disk_hung{{{BROKER}}}": "0x58 1"}, {f"actorbroker_health_disk_hung{{{BROKER}}}": "1x58 0"}, 'broker="2"'),
    "BrokerDiskSlow": (
        {f"actorbroker_health_disk_slow{{{BROKER}}}": "0x55 1x4"}, {f"actorbroker_health_disk_slow{{{BROKER}}}": "0x58 1"}, 'broker="2"'),
    "BrokerDemoted": (
        {f"actorbroker_health_demoted{{{BROKER}}}": "0x56 1 0x2"}, {f"actorbroker_health_demoted{{{BROKER}}}": "1x50 0x9"}, 'broker="2"'),
    "BrokerClockWrong": (
        {f"actorbroker_health_clock_offset_seconds{{{BROKER}}}": "-90x60", f"actorbroker_health_clock_wrong{{{BROKER}}}": "1x60"},
        {f"actorbroker_health_clock_offset_seconds{{{BROKER}}}": "2x60", f"actorbroker_health_clock_wrong{{{BROKER}}}": "0x60"},
        'broker="2"'),
    "RetentionSuspended": (
        {f"actorbroker_health_retention_suspended{{{BROKER}}}": "1x60", f"actorbroker_health_clock_wrong{{{BROKER}}}": "0x60"},
        {f"actorbroker_health_retention_suspended{{{BROKER}}}": "1x60", f"actorbroker_health_clock_wrong{{{BROKER}}}": "1x60"},
        'broker="2"'),
    "RecordsDamaged": ({f"actorbroker_storage_corrupt{{{NODE}}}": "1x60"}, {f"actorbroker_storage_corrupt{{{NODE}}}": "0x20 1x5 0x35"}, "node"),
    "TransactionsHoldReadersBack": ({f"actorbroker_transactions_blocked{{{NODE}}}": "1x60"}, {f"actorbroker_transactions_blocked{{{NODE}}}": "0x60"}, "node"),
    "ProducersRefused": (
        {f"kafka_server_brokertopicmetrics_failedproducerequests_total{{{NODE}}}": "0+10x60", f"kafka_server_brokertopicmetrics_totalproducerequests_total{{{NODE}}}": "0+100x60"},
        {f"kafka_server_brokertopicmetrics_failedproducerequests_total{{{NODE}}}": "0+1x60", f"kafka_server_brokertopicmetrics_totalproducerequests_total{{{NODE}}}": "0+100x60"}, "instance"),
    "ProducersWait": ({f"kafka_network_requestmetrics_totaltimems{{{PRODUCE}}}": "2000x60"}, {f"kafka_network_requestmetrics_totaltimems{{{PRODUCE}}}": "20x60"}, 'request="Produce",quantile="0.99"'),
    "MemoryOfRequestsUsedUp": ({f"actorbroker_network_buffers_waiting{{{NODE}}}": "4x60"}, {f"actorbroker_network_buffers_waiting{{{NODE}}}": "0x60"}, "node"),
    "ProcessorsBusy": ({f"kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent{{{NODE}}}": "0.05x60"}, {f"kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent{{{NODE}}}": "0.6x60"}, "node"),
    "ActorsBehind": ({f'actorbroker_actors_answer_time_seconds{{{NODE},part="replicas"}}': "9x60"}, {f'actorbroker_actors_answer_time_seconds{{{NODE},part="replicas"}}': "0.001x60"}, 'part="replicas"'),
    "ConnectorTasksFailed": (
        {f'kafka_connect_worker_connector_failed_task_count{{{NODE},connector="orders"}}': "1x56 0 1x2"},
        {f'kafka_connect_worker_connector_failed_task_count{{{NODE},connector="orders"}}': "0x55 8 0x3"}, "connector"),
    "ConnectorFailed": (
        {f'kafka_connect_connector_status{{{NODE},connector="orders",status="failed"}}': "1x60"},
        {f'kafka_connect_connector_status{{{NODE},connector="orders",status="failed"}}': "1x60",
         f'kafka_connect_worker_connector_failed_task_count{{{OTHER},connector="orders"}}': "1x60"}, "connector"),
    "QueryFailing": (
        {f'actorbroker_sql_query_status{{{node},query="CTAS_A_1",status="error"}}': "1x60" for node in (NODE, OTHER)},
        {f'actorbroker_sql_query_status{{{NODE},query="CTAS_A_1",status="paused"}}': "1x60"}, "query"),
    "QueueDropsMessages": (
        {f'actorbroker_queue_dropped_total{{{NODE},vhost="/",queue="orders"}}': "0+1x60"},
        {f'actorbroker_queue_dropped_total{{{NODE},vhost="/",queue="orders"}}': "7x60"}, "queue"),
    "QueueGrowsWithoutConsumers": (
        {f'actorbroker_queue_ready{{{NODE},vhost="/",queue="orders"}}': "0+5x60",
         f'actorbroker_queue_consumers{{{NODE},vhost="/",queue="orders"}}': "0x60"},
        {f'actorbroker_queue_ready{{{NODE},vhost="/",queue="orders"}}': "0+5x60",
         f'actorbroker_queue_consumers{{{NODE},vhost="/",queue="orders"}}': "0x60",
         f'actorbroker_queue_acknowledged_total{{{NODE},vhost="/",queue="orders"}}': "0+1x60"}, "queue"),
    "EntityHasDeadLetters": (
        {f'actorbroker_queue_dead_letters{{{NODE},vhost="/",queue="orders"}}': "2x60"},
        {f'actorbroker_queue_dead_letters{{{NODE},vhost="/",queue="orders"}}': "2x5 0x55"}, "queue"),
    "TransientQueuesNearlyFull": (
        {f'actorbroker_queues_transient_bytes{{{NODE}}}': "90x60", f'actorbroker_queues_transient_limit_bytes{{{NODE}}}': "100x60"},
        {f'actorbroker_queues_transient_bytes{{{NODE}}}': "70x60", f'actorbroker_queues_transient_limit_bytes{{{NODE}}}': "100x60"},
        "node"),
    "TransientQueuesWillBlock": (
        {f'actorbroker_queues_transient_disk_bytes{{{NODE}}}': "9x60", f'actorbroker_queues_transient_disk_limit_bytes{{{NODE}}}': "10x60"},
        {f'actorbroker_queues_transient_disk_bytes{{{NODE}}}': "0x60", f'actorbroker_queues_transient_disk_limit_bytes{{{NODE}}}': "0x60"},
        "node"),
    "MqttDropsMessages": (
        {f'actorbroker_mqtt_dropped_total{{{NODE},reason="queue_full"}}': "0+1x60"},
        {f'actorbroker_mqtt_dropped_total{{{NODE},reason="expired"}}': "0+1x60"}, "reason"),
    "MqttRetainedNearlyFull": (
        {f'actorbroker_mqtt_retained_bytes{{{NODE}}}': "90x60", f'actorbroker_mqtt_retained_limit_bytes{{{NODE}}}': "100x60"},
        {f'actorbroker_mqtt_retained_bytes{{{NODE}}}': "70x60", f'actorbroker_mqtt_retained_limit_bytes{{{NODE}}}': "100x60"}, "node"),
    "ServiceUnhealthy": (
        {f'actorbroker_service_problems{{{node},service="registry",check="state"}}': "1x60" for node in (NODE, OTHER)},
        {f'actorbroker_service_problems{{{NODE},service="sql",check="queries"}}': "1x60",
         f'actorbroker_service_problems{{{NODE},service="backup",check="state"}}': "1x60"}, "service"),
    "MirrorPartitionsStopped": (
        {f"actorbroker_mirroring_partitions_stopped{{{LINK}}}": "0x55 2x4"},
        {f"actorbroker_mirroring_partitions_stopped{{{LINK}}}": "2x55 0x4"}, "link"),
    "MirrorLagHigh": (
        {f"actorbroker_mirroring_lag_seconds{{{LINK}}}": "90x56 0x3", f"actorbroker_mirroring_lag_seconds{{{MOVED_LINK}}}": "0x56 90x3"},
        {f"actorbroker_mirroring_lag_seconds{{{LINK}}}": "1x56 90x3"}, "link"),
    "RemoteStoreUnavailable": (
        {f"actorbroker_tiering_store_available{{{node}}}": "1x50 0x9" for node in (NODE, OTHER)},
        {f"actorbroker_tiering_store_available{{{NODE}}}": "1x58 0 1"}, "cluster"),
    "RemoteObjectsDamaged": (
        {f"actorbroker_tiering_objects_damaged{{{NODE}}}": "0x55 1x4"},
        {f"actorbroker_tiering_objects_damaged{{{NODE}}}": "1x55 0x4"}, "cluster"),
    # An old age and then no age are one alert. A node with an outdated status causes none.
    "BackupStale": (
        {f"actorbroker_backup_max_age_seconds{{{NODE}}}": "10800x60", f"actorbroker_backup_age_seconds{{{NODE}}}": "20000x55 stale"},
        {f"actorbroker_backup_max_age_seconds{{{NODE}}}": "10800x60", f"actorbroker_backup_age_seconds{{{NODE}}}": "20000x60",
         f"actorbroker_backup_age_seconds{{{NODE.replace('node-1', 'node-2')}}}": "0+60x60"}, "cluster"),
    "MessagesLost": (
        {f'actorbroker_losses_unacknowledged{{{NODE},kind="overtaken"}}': "1x60"},
        {f'actorbroker_losses_unacknowledged{{{NODE},kind="overtaken"}}': "1x50 stale"}, "loss"),
    "BackupFailing": (
        {f"actorbroker_backup_consecutive_failures{{{NODE}}}": "0x40 1+1x20"},
        {f"actorbroker_backup_consecutive_failures{{{NODE}}}": "0x50 1+1x10"}, "cluster"),
    # The cases start in 1970, and are evaluated at 3,540 s.
    "CertificateExpiresSoon": ({EXPIRY: "86400x60", DUE: "0x60"}, {EXPIRY: "86400x60", DUE: "64800x60"}, "certificate"),
    "CertificateExpired": ({EXPIRY: "3000x60"}, {EXPIRY: "3000x55 86400x5"}, "certificate"),
    "CertificateNotReloaded": ({RELOAD: "1x60"}, {RELOAD: "0x57 1x3"}, "certificate"),
    "PeersRejected": (
        {f"actorbroker_peers_rejected{{{NODE}}}": "1x60"}, {f"actorbroker_peers_rejected{{{NODE}}}": "0x58 1"}, "cluster"),
    "AdvertisedAddressWrong": (
        {f"actorbroker_listeners_misadvertised{{{NODE}}}": "1x60"},
        {f"actorbroker_listeners_misadvertised{{{NODE}}}": "0x57 1x3"}, "cluster"),
    # A rolling restart changes one node after the other, and a controller has other settings than a broker.
    "SettingsDiffer": (
        {DIGEST: "7x60", DIGEST.replace("node-1", "node-2"): "8x60"},
        {DIGEST: "7x45 8x15", DIGEST.replace("node-1", "node-2"): "7x60", DIGEST.replace('"broker"', '"controller"'): "9x60"}, "role"),
    "ClientsFailing": ({FAILING: "1x60"}, {FAILING: "0x54 1x6"}, "failure"),
    "FilesUsedUp": (
        {f"process_open_fds{{{NODE}}}": "900x60", f"process_max_fds{{{NODE}}}": "1024x60"},
        {f"process_open_fds{{{NODE}}}": "900x60", f"process_max_fds{{{NODE}}}": "65536x60"}, "node"),
    "GroupLagHigh": (
        {f"actorbroker_group_lag_seconds{{{GROUP}}}": "0+60x60"},
        {f"actorbroker_group_lag_seconds{{{GROUP}}}": "7200x60", f"actorbroker_group_catch_up_seconds{{{GROUP}}}": "600x60"}, "group"),
    "GroupStalled": (
        {f'actorbroker_group_lag_cause{{{GROUP},cause="stuck_member"}}': "1x60"},
        {f'actorbroker_group_lag_cause{{{GROUP},cause="stuck_member"}}': "_x57 1x2"}, "cause"),
    "GroupNearRetention": (
        {f"actorbroker_group_retention_at_risk{{{GROUP}}}": "0x50 1x10"},
        {f"actorbroker_group_retention_at_risk{{{GROUP}}}": "0x60"}, "group"),
    "GroupMissedRecords": (
        {f"actorbroker_group_deleted_records{{{GROUP}}}": "0x58 50"}, {f"actorbroker_group_deleted_records{{{GROUP}}}": "0x60"}, "group"),
    "QueueLagHigh": (
        {f"actorbroker_queue_lag_seconds{{{QUEUE}}}": "0+60x60", f"actorbroker_queue_consumers{{{QUEUE}}}": "1x60"},
        {f"actorbroker_queue_lag_seconds{{{QUEUE}}}": "0+60x60", f"actorbroker_queue_consumers{{{QUEUE}}}": "0x60"}, "queue"),
}


def labels_of(kind):
    """The labels that the rule's expression leaves."""
    known = {"certificate": 'job="kafka",use="cluster.tls"', "role": 'job="kafka",role="broker"', "failure": 'job="kafka",kind="denied"',
             "none": "", "instance": 'instance="node-1:9404"', "node": NODE, "connector": 'job="kafka",connector="orders"',
             "link": 'job="kafka",link="east"', "cluster": 'job="kafka"', "query": 'job="kafka",query="CTAS_A_1"',
             "service": 'job="kafka",service="registry"', "queue": 'job="kafka",vhost="/",queue="orders"',
             "reason": 'job="kafka",reason="queue_full"', "loss": 'job="kafka",kind="overtaken"',
             "group": 'job="kafka",group="billing"', "cause": 'job="kafka",group="billing",cause="stuck_member"'}
    text = known.get(kind, f"{NODE},{kind}")
    return dict(re.findall(r'(\w+)="([^"]*)"', text))


def test(name, series, alerts):
    return {
        "interval": "1m",
        "input_series": [{"series": one, "values": values} for one, values in series.items()],
        "alert_rule_test": [{"eval_time": "59m", "alertname": name, "exp_alerts": alerts}],
    }


def main():
    rules, out = sys.argv[1:]
    text = open(rules, encoding="utf-8").read()
    known = re.findall(r'- alert: (\w+)\n(?:.*\n)*?\s+labels: \{ severity: (\w+) \}\n\s+annotations: \{ summary: "(.*)" \}', text)
    if {name for name, _, _ in known} != set(CASES):
        sys.exit(f"rules without a case, or cases without a rule: {sorted({name for name, _, _ in known} ^ set(CASES))}")
    tests = []
    for name, severity, summary in known:
        speaks, silent, kind = CASES[name]
        summary = re.sub(r"\{\{.*?\}\}", lambda template: TEMPLATES[template[0]], summary)
        tests.append(test(name, speaks, [{"exp_labels": {"severity": severity, **labels_of(kind)}, "exp_annotations": {"summary": summary}}]))
        tests.append(test(name, silent, []))
    with open(out, "w", encoding="utf-8") as file:
        json.dump({"rule_files": [os.path.abspath(rules)], "evaluation_interval": "1m", "tests": tests}, file, indent=1)
    print(len(tests))


if __name__ == "__main__":
    main()
