# In the style of confluentinc/cp-kafka: SASL from a JAAS file, ACLs, and a container that waits with cub.
services:
  kafka:
    image: ${IMAGE}
    ports: ["127.0.0.1:${PORT}:9092"]
    environment:
      CLUSTER_ID: c2hvcC13aXRoLXNhc2wtMQ
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: SASL_PLAINTEXT://0.0.0.0:9092,INTERNAL://0.0.0.0:29092,CONTROLLER://kafka:29093
      KAFKA_ADVERTISED_LISTENERS: SASL_PLAINTEXT://127.0.0.1:${PORT},INTERNAL://kafka:29092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: SASL_PLAINTEXT:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:29093
      KAFKA_SASL_ENABLED_MECHANISMS: PLAIN
      KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: PLAIN
      KAFKA_SASL_MECHANISM_CONTROLLER_PROTOCOL: PLAIN
      KAFKA_AUTHORIZER_CLASS_NAME: org.apache.kafka.metadata.authorizer.StandardAuthorizer
      KAFKA_SUPER_USERS: User:admin
      KAFKA_OPTS: -Djava.security.auth.login.config=/etc/kafka/secrets/jaas.conf
      KAFKA_JMX_PORT: 9101
    volumes: ["${SECRETS}:/etc/kafka/secrets:ro", "data:/var/lib/kafka/data"]
    healthcheck:
      test: nc -z localhost 9092
      interval: 2s
      retries: 60

  topics:
    image: ${IMAGE}
    volumes: ["${SECRETS}:/etc/kafka/secrets:ro"]
    command:
      - bash
      - -c
      - cub kafka-ready -b kafka:29092 -c /etc/kafka/secrets/admin.properties 1 120 &&
        kafka-topics --bootstrap-server kafka:29092 --command-config /etc/kafka/secrets/admin.properties
        --create --if-not-exists --topic orders

volumes:
  data:
