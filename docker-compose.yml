# Three nodes, each a controller and a broker. Topics with three replicas survive the loss of one node.
#   docker compose up --build --wait
# Clients on this machine use 127.0.0.1:19092, 29092 and 39092. Containers on the same network use broker-1:9092,
# broker-2:9092 and broker-3:9092. Data is stored in volumes. deploy/compose has other layouts.
# The console is at http://127.0.0.1:18080, and on ports 28080 and 38080.
# The first node generates the cluster's cookie. Set CLUSTER_COOKIE to use your own.
# Set TUNING_FILE to a HOCON file for all nodes, such as ./hocon/latency.conf (docs/operations/tuning.md).
x-broker: &broker
  image: actorbroker:local
  build:
    context: .
    dockerfile: deploy/Dockerfile
  entrypoint: ["with-cookie", "/var/lib/actorbroker-secrets/cookie", "actorbroker"]
  command: ["start", "--config", "/etc/actorbroker/cluster.conf", "--data-dir", "/var/lib/actorbroker"]
  stop_grace_period: 60s
  restart: unless-stopped

x-tuning: &tuning
  type: bind
  source: ${TUNING_FILE:-/dev/null}
  target: /etc/actorbroker/conf.d/tuning.conf
  read_only: true

x-settings: &settings
  ACTORBROKER__NODE__CLUSTER_ID: 4L6g3nShT-eMCtK--X86sw
  ACTORBROKER__CLUSTER__VOTERS: 1@broker-1:9093,2@broker-2:9093,3@broker-3:9093
  ACTORBROKER__CLUSTER__COOKIE: ${CLUSTER_COOKIE:-}
  ACTORBROKER__CLUSTER__ALTERNATE_COOKIE: ${CLUSTER_ALTERNATE_COOKIE:-}
  ACTORBROKER__LISTENER_SECURITY_PROTOCOLS: INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT
  ACTORBROKER__TOPICS__DEFAULT_REPLICATION_FACTOR: 3
  ACTORBROKER__FIRST_MIN_INSYNC_REPLICAS: 2
  ACTORBROKER__CONSOLE__CLIENT_LISTENER: INSIDE
  # The console has no login here, so publish its port on 127.0.0.1 only.
  ACTORBROKER__CONSOLE__ALLOW_REMOTE_ANONYMOUS: "true"

services:
  broker-1:
    <<: *broker
    hostname: broker-1
    environment:
      <<: *settings
      ACTORBROKER__NODE__ID: 1
      ACTORBROKER__LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:19092
      ACTORBROKER__ADVERTISED_LISTENERS: INSIDE://broker-1:9092,OUTSIDE://127.0.0.1:19092
      ACTORBROKER__CONSOLE__LISTENER: 0.0.0.0:18080
    ports: ["127.0.0.1:19092:19092", "127.0.0.1:18080:18080"]
    volumes: ["data-1:/var/lib/actorbroker", "secrets:/var/lib/actorbroker-secrets", *tuning]

  broker-2:
    <<: *broker
    hostname: broker-2
    environment:
      <<: *settings
      ACTORBROKER__NODE__ID: 2
      ACTORBROKER__LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:29092
      ACTORBROKER__ADVERTISED_LISTENERS: INSIDE://broker-2:9092,OUTSIDE://127.0.0.1:29092
      ACTORBROKER__CONSOLE__LISTENER: 0.0.0.0:28080
    ports: ["127.0.0.1:29092:29092", "127.0.0.1:28080:28080"]
    volumes: ["data-2:/var/lib/actorbroker", "secrets:/var/lib/actorbroker-secrets", *tuning]

  broker-3:
    <<: *broker
    hostname: broker-3
    environment:
      <<: *settings
      ACTORBROKER__NODE__ID: 3
      ACTORBROKER__LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:39092
      ACTORBROKER__ADVERTISED_LISTENERS: INSIDE://broker-3:9092,OUTSIDE://127.0.0.1:39092
      ACTORBROKER__CONSOLE__LISTENER: 0.0.0.0:38080
    ports: ["127.0.0.1:39092:39092", "127.0.0.1:38080:38080"]
    volumes: ["data-3:/var/lib/actorbroker", "secrets:/var/lib/actorbroker-secrets", *tuning]

volumes:
  data-1:
  data-2:
  data-3:
  secrets:
