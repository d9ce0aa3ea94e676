# Scrapes the nodes of deploy/compose/monitoring.yml. For other nodes, add their metrics.listener to the targets.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: kafka # the job name that Kafka dashboards expect
    static_configs:
      - targets: ["broker-1:9404", "broker-2:9404", "broker-3:9404"]
