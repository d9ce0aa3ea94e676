# Three nodes, each controller and broker. From this machine: 127.0.0.1:19092, 29092 and 39092; from other containers of the network:
# broker-1:9092, broker-2:9092, broker-3:9092. Data stays in the volumes.
#   docker compose up --build --wait
# One node less is no harm to topics with three replicas: docker compose stop broker-2. Other shapes: deploy/compose.
x-broker: &broker
  image: actorbroker:local
  build:
    context: .
    dockerfile: deploy/Dockerfile
  command: ["start", "--config", "/etc/actorbroker/cluster.conf", "--data-dir", "/var/lib/actorbroker"]
  stop_grace_period: 60s
  restart: unless-stopped

x-settings: &settings
  ACTORBROKER__NODE__CLUSTER_ID: 4L6g3nShT-eMCtK--X86sw
  ACTORBROKER__CLUSTER__VOTERS: 1@broker-1:9093,2@broker-2:9093,3@broker-3:9093
  ACTORBROKER__CLUSTER__COOKIE: change-me-outside-of-this-machine
  ACTORBROKER__LISTENER_SECURITY_PROTOCOLS: INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT
  ACTORBROKER__TOPICS__DEFAULT_REPLICATION_FACTOR: 3

services:
  broker-1:
    <<: *broker
    hostname: broker-1
    environment:
      <<: *settings
      ACTORBROKER__NODE__ID: 1
      ACTORBROKER__LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:19092
      ACTORBROKER__ADVERTISED_LISTENERS: INSIDE://broker-1:9092,OUTSIDE://127.0.0.1:19092
    ports: ["127.0.0.1:19092:19092"]
    volumes: ["data-1:/var/lib/actorbroker"]

  broker-2:
    <<: *broker
    hostname: broker-2
    environment:
      <<: *settings
      ACTORBROKER__NODE__ID: 2
      ACTORBROKER__LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:29092
      ACTORBROKER__ADVERTISED_LISTENERS: INSIDE://broker-2:9092,OUTSIDE://127.0.0.1:29092
    ports: ["127.0.0.1:29092:29092"]
    volumes: ["data-2:/var/lib/actorbroker"]

  broker-3:
    <<: *broker
    hostname: broker-3
    environment:
      <<: *settings
      ACTORBROKER__NODE__ID: 3
      ACTORBROKER__LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:39092
      ACTORBROKER__ADVERTISED_LISTENERS: INSIDE://broker-3:9092,OUTSIDE://127.0.0.1:39092
    ports: ["127.0.0.1:39092:39092"]
    volumes: ["data-3:/var/lib/actorbroker"]

volumes:
  data-1:
  data-2:
  data-3:
