# Three nodes with TLS, authentication and ACLs (hocon/secure.conf). The first start creates the certificates and the
# user admin. Set ADMIN_PASSWORD to replace the default password below.
#   docker compose -f deploy/compose/secure.yml up --build --wait
# admin.properties has the client settings for our commands and Kafka's tools:
#   docker compose -f deploy/compose/secure.yml cp broker-1:/certificates ./certificates
#   actorbroker topics --bootstrap-server 127.0.0.1:19092 --command-config certificates/admin.properties --list
# The console is at https://127.0.0.1:18080, and on ports 28080 and 38080. Its certificates are issued by ca.pem.
# The first node generates the cluster's cookie. Set CLUSTER_COOKIE to use your own.
# Set TUNING_FILE to the absolute path of a HOCON file for all nodes (docs/operations/tuning.md).
x-node: &node
  image: actorbroker:local
  build:
    context: ../..
    dockerfile: deploy/Dockerfile
  entrypoint: ["with-cookie", "/var/lib/actorbroker-secrets/cookie", "actorbroker"]
  command: ["start", "--config", "/etc/actorbroker/secure.conf", "--data-dir", "/var/lib/actorbroker"]
  depends_on:
    certificates:
      condition: service_completed_successfully
  healthcheck:
    test: ["CMD", "actorbroker", "topics", "--bootstrap-server", "127.0.0.1:9092", "--command-config", "/certificates/admin.properties", "--list"]
    interval: 15s
    timeout: 10s
    start_period: 10s
    retries: 3
  stop_grace_period: 60s
  restart: unless-stopped

x-tuning: &tuning
  type: bind
  source: ${TUNING_FILE:-/dev/null}
  target: /etc/actorbroker/conf.d/tuning.conf
  read_only: true

x-settings: &settings
  ACTORBROKER__NODE__CLUSTER_ID: s3cureThreeNodesAAAAAQ
  ACTORBROKER__CLUSTER__VOTERS: 1@broker-1:9093,2@broker-2:9093,3@broker-3:9093
  ACTORBROKER__CLUSTER__COOKIE: ${CLUSTER_COOKIE:-}
  ACTORBROKER__CLUSTER__ALTERNATE_COOKIE: ${CLUSTER_ALTERNATE_COOKIE:-}
  ACTORBROKER__CLUSTER__TLS__TRUSTSTORE__LOCATION: /certificates/ca.pem
  ACTORBROKER__FIRST_USERS: admin:${ADMIN_PASSWORD:-change-me-outside-of-this-machine}
  ACTORBROKER__LISTENER_SECURITY_PROTOCOLS: INSIDE:SASL_SSL,OUTSIDE:SASL_SSL
  ACTORBROKER__TOPICS__DEFAULT_REPLICATION_FACTOR: 3
  ACTORBROKER__FIRST_MIN_INSYNC_REPLICAS: 2
  ACTORBROKER__CONSOLE__CLIENT_LISTENER: INSIDE
  ACTORBROKER__CONSOLE__TLS: "true"
  ACTORBROKER__TLS__TRUSTSTORE__LOCATION: /certificates/ca.pem

services:
  # Creates a CA and the nodes' certificates on the first start, then exits.
  certificates:
    image: actorbroker:local
    build:
      context: ../..
      dockerfile: deploy/Dockerfile
    user: "0"
    environment:
      ADMIN_PASSWORD: ${ADMIN_PASSWORD:-change-me-outside-of-this-machine}
    healthcheck:
      disable: true
    entrypoint: ["/bin/sh", "-ec"]
    command:
      - |
        cd /certificates
        umask 077
        [ -e ca.pem ] || actorbroker certificates create --out . --nodes broker-1,broker-2,broker-3
        cat >admin.properties <<END
        security.protocol=SASL_SSL
        ssl.truststore.type=PEM
        ssl.truststore.location=certificates/ca.pem
        sasl.mechanism=SCRAM-SHA-512
        sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="$$ADMIN_PASSWORD";
        END
        chown 1654 . *.pem admin.properties # the nodes can read everything except the CA's key
    volumes: ["certificates:/certificates"]

  broker-1:
    <<: *node
    hostname: broker-1
    environment:
      <<: *settings
      ACTORBROKER__NODE__ID: 1
      ACTORBROKER__TLS__KEYSTORE__LOCATION: /certificates/broker-1.pem
      ACTORBROKER__CLUSTER__TLS__KEYSTORE__LOCATION: /certificates/broker-1.pem
      ACTORBROKER__LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:19092
      ACTORBROKER__ADVERTISED_LISTENERS: INSIDE://broker-1:9092,OUTSIDE://127.0.0.1:19092
      ACTORBROKER__CONSOLE__LISTENER: 0.0.0.0:18080
    ports: ["127.0.0.1:19092:19092", "127.0.0.1:18080:18080"]
    volumes: ["data-1:/var/lib/actorbroker", "secrets:/var/lib/actorbroker-secrets", "certificates:/certificates:ro", *tuning]

  broker-2:
    <<: *node
    hostname: broker-2
    environment:
      <<: *settings
      ACTORBROKER__NODE__ID: 2
      ACTORBROKER__TLS__KEYSTORE__LOCATION: /certificates/broker-2.pem
      ACTORBROKER__CLUSTER__TLS__KEYSTORE__LOCATION: /certificates/broker-2.pem
      ACTORBROKER__LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:29092
      ACTORBROKER__ADVERTISED_LISTENERS: INSIDE://broker-2:9092,OUTSIDE://127.0.0.1:29092
      ACTORBROKER__CONSOLE__LISTENER: 0.0.0.0:28080
    ports: ["127.0.0.1:29092:29092", "127.0.0.1:28080:28080"]
    volumes: ["data-2:/var/lib/actorbroker", "secrets:/var/lib/actorbroker-secrets", "certificates:/certificates:ro", *tuning]

  broker-3:
    <<: *node
    hostname: broker-3
    environment:
      <<: *settings
      ACTORBROKER__NODE__ID: 3
      ACTORBROKER__TLS__KEYSTORE__LOCATION: /certificates/broker-3.pem
      ACTORBROKER__CLUSTER__TLS__KEYSTORE__LOCATION: /certificates/broker-3.pem
      ACTORBROKER__LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:39092
      ACTORBROKER__ADVERTISED_LISTENERS: INSIDE://broker-3:9092,OUTSIDE://127.0.0.1:39092
      ACTORBROKER__CONSOLE__LISTENER: 0.0.0.0:38080
    ports: ["127.0.0.1:39092:39092", "127.0.0.1:38080:38080"]
    volumes: ["data-3:/var/lib/actorbroker", "secrets:/var/lib/actorbroker-secrets", "certificates:/certificates:ro", *tuning]

volumes:
  certificates:
  data-1:
  data-2:
  data-3:
  secrets:
