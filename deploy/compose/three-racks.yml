# Six nodes in three racks, at 127.0.0.1:19092, 29092, 39092, 49092, 59092 and 60092. A partition with three replicas
# has one in each rack, and consumers with client.rack read from their own rack.
#   docker compose -f deploy/compose/three-racks.yml up --build
# The console is at http://127.0.0.1:18080, and on ports 28080 and 38080.
# The first node generates the cluster's cookie. Set CLUSTER_COOKIE to use your own.
# Set TUNING_FILE to the absolute path of a HOCON file for all nodes (docs/operations/tuning.md).
x-node: &node
  image: actorbroker:local
  build:
    context: ../..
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
  ACTORBROKER__NODE__CLUSTER_ID: vThr33RacksSixNodesQQQ
  ACTORBROKER__CLUSTER__VOTERS: 1@broker-1:9093,2@broker-2:9093,3@broker-3:9093
  ACTORBROKER__CLUSTER__COOKIE: ${CLUSTER_COOKIE:-}
  ACTORBROKER__CLUSTER__ALTERNATE_COOKIE: ${CLUSTER_ALTERNATE_COOKIE:-}
  ACTORBROKER__LISTENER_SECURITY_PROTOCOLS: INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT
  ACTORBROKER__TOPICS__DEFAULT_REPLICATION_FACTOR: 3
  ACTORBROKER__FIRST_MIN_INSYNC_REPLICAS: 2
  ACTORBROKER__CLUSTER__REPLICATION__REPLICA_SELECTOR: rack-aware
  ACTORBROKER__CONSOLE__CLIENT_LISTENER: INSIDE
  # The console has no login here, so publish its port on 127.0.0.1 only.
  ACTORBROKER__CONSOLE__ALLOW_REMOTE_ANONYMOUS: "true"

services:
  broker-1:
    <<: *node
    hostname: broker-1
    environment:
      <<: *settings
      ACTORBROKER__NODE__ID: 1
      ACTORBROKER__NODE__RACK: rack-1
      ACTORBROKER__LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:19092
      ACTORBROKER__ADVERTISED_LISTENERS: INSIDE://broker-1:9092,OUTSIDE://127.0.0.1:19092
      ACTORBROKER__CONSOLE__LISTENER: 0.0.0.0:18080
    ports: ["127.0.0.1:19092:19092", "127.0.0.1:18080:18080"]
    volumes: ["data-1:/var/lib/actorbroker", "secrets:/var/lib/actorbroker-secrets", *tuning]

  broker-2:
    <<: *node
    hostname: broker-2
    environment:
      <<: *settings
      ACTORBROKER__NODE__ID: 2
      ACTORBROKER__NODE__RACK: rack-2
      ACTORBROKER__LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:29092
      ACTORBROKER__ADVERTISED_LISTENERS: INSIDE://broker-2:9092,OUTSIDE://127.0.0.1:29092
      ACTORBROKER__CONSOLE__LISTENER: 0.0.0.0:28080
    ports: ["127.0.0.1:29092:29092", "127.0.0.1:28080:28080"]
    volumes: ["data-2:/var/lib/actorbroker", "secrets:/var/lib/actorbroker-secrets", *tuning]

  broker-3:
    <<: *node
    hostname: broker-3
    environment:
      <<: *settings
      ACTORBROKER__NODE__ID: 3
      ACTORBROKER__NODE__RACK: rack-3
      ACTORBROKER__LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:39092
      ACTORBROKER__ADVERTISED_LISTENERS: INSIDE://broker-3:9092,OUTSIDE://127.0.0.1:39092
      ACTORBROKER__CONSOLE__LISTENER: 0.0.0.0:38080
    ports: ["127.0.0.1:39092:39092", "127.0.0.1:38080:38080"]
    volumes: ["data-3:/var/lib/actorbroker", "secrets:/var/lib/actorbroker-secrets", *tuning]

  broker-4:
    <<: *node
    hostname: broker-4
    environment:
      <<: *settings
      ACTORBROKER__NODE__ID: 4
      ACTORBROKER__NODE__ROLES: broker
      ACTORBROKER__CLUSTER__LISTENER: broker-4:9093
      ACTORBROKER__NODE__RACK: rack-1
      ACTORBROKER__LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:49092
      ACTORBROKER__ADVERTISED_LISTENERS: INSIDE://broker-4:9092,OUTSIDE://127.0.0.1:49092
    ports: ["127.0.0.1:49092:49092"]
    volumes: ["data-4:/var/lib/actorbroker", "secrets:/var/lib/actorbroker-secrets", *tuning]

  broker-5:
    <<: *node
    hostname: broker-5
    environment:
      <<: *settings
      ACTORBROKER__NODE__ID: 5
      ACTORBROKER__NODE__ROLES: broker
      ACTORBROKER__CLUSTER__LISTENER: broker-5:9093
      ACTORBROKER__NODE__RACK: rack-2
      ACTORBROKER__LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:59092
      ACTORBROKER__ADVERTISED_LISTENERS: INSIDE://broker-5:9092,OUTSIDE://127.0.0.1:59092
    ports: ["127.0.0.1:59092:59092"]
    volumes: ["data-5:/var/lib/actorbroker", "secrets:/var/lib/actorbroker-secrets", *tuning]

  broker-6:
    <<: *node
    hostname: broker-6
    environment:
      <<: *settings
      ACTORBROKER__NODE__ID: 6
      ACTORBROKER__NODE__ROLES: broker
      ACTORBROKER__CLUSTER__LISTENER: broker-6:9093
      ACTORBROKER__NODE__RACK: rack-3
      ACTORBROKER__LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:60092
      ACTORBROKER__ADVERTISED_LISTENERS: INSIDE://broker-6:9092,OUTSIDE://127.0.0.1:60092
    ports: ["127.0.0.1:60092:60092"]
    volumes: ["data-6:/var/lib/actorbroker", "secrets:/var/lib/actorbroker-secrets", *tuning]

volumes:
  data-1:
  data-2:
  data-3:
  data-4:
  data-5:
  data-6:
  secrets:
