# One node. Clients on this machine use 127.0.0.1:19092, and containers on the same network use broker:9092.
#   docker compose -f deploy/compose/single-node.yml up --build --wait
# The console is at http://127.0.0.1:18080.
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
      ACTORBROKER__CONSOLE__CLIENT_LISTENER: INSIDE
      # The console has no login here, so publish its port on 127.0.0.1 only.
      ACTORBROKER__CONSOLE__ALLOW_REMOTE_ANONYMOUS: "true"
      ACTORBROKER__CONSOLE__LISTENER: 0.0.0.0:18080
    ports: ["127.0.0.1:19092:19092", "127.0.0.1:18080:18080"]
    volumes: ["data:/var/lib/actorbroker"]
    stop_grace_period: 40s
    restart: unless-stopped

volumes:
  data:
