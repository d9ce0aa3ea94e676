# Prometheus for the nodes of deploy/compose/monitoring.yml. For others, name their metrics.listener among the targets.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: kafka # as dashboards for Kafka expect it
    static_configs:
      - targets: ["broker-1:9404", "broker-2:9404", "broker-3:9404"]
