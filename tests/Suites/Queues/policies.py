"""Every policy key on every queue type, alone and against its argument, on RabbitMQ and on ActorBroker."""
import contextlib
import itertools
import time

import pika

TYPES = ["classic", "quorum", "stream"]
MESSAGES = 5
SETTLE_SECONDS = 3

KEYS = {
    "alternate-exchange": ["other"], "consumer-timeout": [600_000], "initial-cluster-size": [1], "max-age": ["1h"],
    "max-in-memory-bytes": [9], "max-in-memory-length": [1], "queue-leader-locator": ["balanced"], "queue-mode": ["lazy"],
    "queue-version": [2], "stream-filter-size-bytes": [32], "stream-max-segment-size-bytes": [1_000_000], "target-group-size": [1],
    "dead-letter-exchange": ["first", "second"], "dead-letter-routing-key": ["one", "two"],
    "dead-letter-strategy": ["at-most-once", "at-least-once"], "delivery-limit": [-1, 0, 2], "expires": [2000, 600_000],
    "max-length": [1, 3], "max-length-bytes": [1, 3], "message-ttl": [500, 600_000],
    "overflow": ["drop-head", "reject-publish", "reject-publish-dlx"],
}
"""A key with several values is also tried against each of them as an argument."""


def list_cells():
    for (key, values), kind in itertools.product(KEYS.items(), TYPES):
        for value, argument in itertools.product(values, [None, *values] if len(values) > 1 else [None]):
            yield key, kind, value, argument


def prepare(server, connection, name, key, kind, value, argument):
    status = server.call("PUT", f"policies/%2F/{name}", {"pattern": f"^{name}$", "apply-to": "queues", "definition": {key: value}})[0]
    arguments = {"x-queue-type": kind} | ({} if argument is None else {f"x-{key}": argument})
    if kind != "stream":
        arguments |= {} if key == "dead-letter-exchange" else {"x-dead-letter-exchange": "first"}
        arguments |= {"x-max-length": 2} if key == "overflow" else {}
    try:
        with connection.channel() as channel:
            channel.confirm_delivery()
            channel.queue_declare(name, durable=True, arguments=arguments)
            policy = server.call("GET", f"queues/%2F/{name}?disable_stats=true")[1].get("policy") or None
            for number in range(MESSAGES):
                with contextlib.suppress(pika.exceptions.NackError):
                    channel.basic_publish("", name, str(number), pika.BasicProperties(delivery_mode=2))
            return [status, policy]
    except pika.exceptions.ChannelClosedByBroker as error:
        return [status, error.reply_code]


def consume(connection, name):
    """Requeues the head three times, rejects it, and returns the bodies of these four deliveries."""
    bodies = []
    try:
        with connection.channel() as channel:
            for attempt in range(4):
                method, _, body = channel.basic_get(name)
                bodies.append(body)
                if method:
                    channel.basic_reject(method.delivery_tag, requeue=attempt < 3)
                    connection.sleep(0.02)
        return bodies
    except pika.exceptions.ChannelClosedByBroker as error:
        return error.reply_code


def observe(server, cells):
    with server.connect() as connection:
        channel = connection.channel()
        channel.queue_declare("dead", durable=True)
        for exchange in KEYS["dead-letter-exchange"]:
            channel.exchange_declare(exchange, "fanout")
            channel.queue_bind("dead", exchange)
        seen = {name: prepare(server, connection, name, *cell) for name, cell in cells.items()}
        time.sleep(2 * SETTLE_SECONDS)
        for name, (_, kind, _, _) in cells.items():
            seen[name].append(None if kind == "stream" else consume(connection, name))
        time.sleep(SETTLE_SECONDS)
        for method, properties, body in iter(lambda: channel.basic_get("dead", auto_ack=True), (None, None, None)):
            death = properties.headers["x-death"][0]
            seen[death["queue"]].append((body, death["reason"], method.exchange, method.routing_key))
        for name in cells:
            channel.queue_delete(name)
            server.call("DELETE", f"policies/%2F/{name}")
    return seen


def run(servers):
    cells = {f"cell{number}": cell for number, cell in enumerate(list_cells())}
    expected, found = (observe(server, cells) for server in servers)
    for name, cell in cells.items():
        if expected[name] != found[name]:
            print(f"{cell} differs:\n  RabbitMQ:    {expected[name]}\n  ActorBroker: {found[name]}", flush=True)
    return [expected[name] == found[name] for name in cells]
