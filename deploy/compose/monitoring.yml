# Adds Prometheus (http://127.0.0.1:9090) and Grafana (http://127.0.0.1:3000, no login) to docker-compose.yml, with the
# alerts in deploy/prometheus and the dashboards in deploy/grafana.
#   docker compose -f docker-compose.yml -f deploy/compose/monitoring.yml up --build
# Paths are relative to the first file.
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
