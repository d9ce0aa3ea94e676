# In the style of an older confluentinc/cp-kafka: ZooKeeper's variables, and client certificates from /etc/kafka/secrets.
services:
  kafka:
    image: ${IMAGE}
    ports: ["127.0.0.1:${PORT}:${PORT}"]
    environment:
      KAFKA_BROKER_ID: 1
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ADVERTISED_LISTENERS: SSL://localhost:${PORT}
      KAFKA_SECURITY_INTER_BROKER_PROTOCOL: SSL
      KAFKA_SSL_KEYSTORE_FILENAME: kafka.p12
      KAFKA_SSL_KEYSTORE_CREDENTIALS: password
      KAFKA_SSL_KEY_CREDENTIALS: password
      KAFKA_SSL_TRUSTSTORE_FILENAME: kafka.pem
      KAFKA_SSL_CLIENT_AUTH: required
      KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM: ""
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
    volumes: ["${SECRETS}:/etc/kafka/secrets:ro", "data:/var/lib/kafka/data"]

volumes:
  data:
