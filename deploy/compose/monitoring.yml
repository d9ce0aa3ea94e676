# The three nodes of docker-compose.yml with Prometheus (http://127.0.0.1:9090, with the alerts of deploy/prometheus) and Grafana (http://127.0.0.1:3000, with the
# dashboards of deploy/grafana; anybody may look).
#   docker compose -f docker-compose.yml -f deploy/compose/monitoring.yml up --build
# Paths begin in the folder of the first file.
x-metrics: &metrics
  environment:
    ACTORBROKER__METRICS__LISTENER: 0.0.0.0:9404

services:
  broker-1: *metrics
  broker-2: *metrics
  broker-3: *metrics

  prometheus:
    image: prom/prometheus:v3.5.0
    ports: ["127.0.0.1:9090:9090"]
    volumes: ["./deploy/prometheus:/etc/prometheus:ro"]

  grafana:
    image: grafana/grafana:12.1.0
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./deploy/grafana/provisioning:/etc/grafana/provisioning:ro
      - ./deploy/grafana/dashboards:/var/lib/grafana/dashboards:ro
    depends_on: [prometheus]
