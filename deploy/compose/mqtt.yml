# Adds MQTT without a login to single-node.yml, at 127.0.0.1:1883 and ws://127.0.0.1:9001.
#   docker compose -f deploy/compose/single-node.yml -f deploy/compose/mqtt.yml up --build --wait
services:
  broker:
    environment:
      ACTORBROKER__MQTT__LISTENER: 0.0.0.0:1883
      ACTORBROKER__MQTT__WEBSOCKET_LISTENER: 0.0.0.0:9001
    ports: ["127.0.0.1:1883:1883", "127.0.0.1:9001:9001"]
