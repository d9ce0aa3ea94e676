# One node, reachable from this machine at 127.0.0.1:19092 and from other containers of the network at broker:9092.
#   docker compose -f deploy/compose/single-node.yml up --build --wait
services:
  broker:
    image: actorbroker:local
    build:
      context: ../..
      dockerfile: deploy/Dockerfile
    hostname: broker
    command: ["start", "--data-dir", "/var/lib/actorbroker"]
    environment:
      ACTORBROKER__LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:19092
      ACTORBROKER__ADVERTISED_LISTENERS: INSIDE://broker:9092,OUTSIDE://127.0.0.1:19092
      ACTORBROKER__LISTENER_SECURITY_PROTOCOLS: INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT
    ports: ["127.0.0.1:19092:19092"]
    volumes: ["data:/var/lib/actorbroker"]
    stop_grace_period: 40s
    restart: unless-stopped

volumes:
  data:
