# In the style of bitnami/kafka: KAFKA_CFG_ variables, users, another user id, and a volume at /bitnami.
services:
  kafka:
    image: ${IMAGE}
    user: "1001"
    ports: ["127.0.0.1:${PORT}:9094"]
    environment:
      - KAFKA_KRAFT_CLUSTER_ID=abcdefghijklmnopqrstuv
      - KAFKA_CFG_NODE_ID=0
      - KAFKA_CFG_PROCESS_ROLES=controller,broker
      - KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@kafka:9093
      - KAFKA_CFG_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093,EXTERNAL://:9094
      - KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://:9092,EXTERNAL://127.0.0.1:${PORT}
      - KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,EXTERNAL:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT
      - KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER
      - KAFKA_CLIENT_USERS=admin,guest
      - KAFKA_CLIENT_PASSWORDS=admin-secret,guest-secret
      - ALLOW_PLAINTEXT_LISTENER=yes
    volumes: ["data:/bitnami"]
    healthcheck:
      test: kafka-topics.sh --list --bootstrap-server localhost:9092
      interval: 2s
      retries: 60

volumes:
  data:
