"""A publisher and a consumer on every node, for each of three durable queues, while one node at a time fails."""
import collections
import contextlib
import itertools
import threading
import time

import pika
from cluster import NODES, peers_of
from pika.adapters.utils.connection_workflow import AMQPConnectorException
from protocol import Partition
from trial import Scenario
from waiting import expect, require, retry

QUEUES = ["a", "b", "c"]
AMQP_PORT_DISTANCE = 50
MAX_RESUME_SECONDS = 20
PAUSE_SECONDS = 17
"""Longer than queues.request-timeout."""
CONNECTION_ERRORS = (pika.exceptions.AMQPError, AMQPConnectorException, OSError)


def connect(cluster, node):
    port = cluster.http_address(node)[1] + AMQP_PORT_DISTANCE
    return pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", port, heartbeat=0, socket_timeout=2, stack_timeout=5))


class Load:
    """Consumers reject every 13th message into a dead-letter queue, and every 7th is published with a delay."""

    def __init__(self, cluster):
        self.cluster, self.lock = cluster, threading.Lock()
        self.confirmed, self.finished, self.unflagged = set(), set(), set()
        self.deliveries, self.violations = 0, []
        self.last_delivery, self.longest_gap = {}, collections.defaultdict(float)
        self.publishing = self.consuming = True
        self.numbers = itertools.count(1)
        self.publishers = [threading.Thread(target=self.publish, args=[node], daemon=True) for node in NODES]
        self.consumers = [threading.Thread(target=self.consume, args=[node], daemon=True) for node in NODES]

    def declare(self):
        with connect(self.cluster, 1) as connection:
            channel = connection.channel()
            channel.exchange_declare("work", "x-delayed-message", durable=True, arguments={"x-delayed-type": "direct"})
            channel.queue_declare("dead", durable=True)
            dead_letters = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}
            for queue, extra in zip(QUEUES, [{}, {"x-queue-type": "quorum"}, {"x-max-priority": 3}], strict=True):
                channel.queue_declare(queue, durable=True, arguments=dead_letters | extra)
                channel.queue_bind(queue, "work", queue)

    def publish(self, node):
        while self.publishing:
            with contextlib.suppress(*CONNECTION_ERRORS), connect(self.cluster, node) as connection:
                channel = connection.channel()
                channel.tx_select() if node == 3 else channel.confirm_delivery()
                for queue in itertools.takewhile(lambda _: self.publishing, itertools.cycle(QUEUES)):
                    numbers = [next(self.numbers) for _ in range(5 if node == 3 else 1)]
                    for number in numbers:
                        properties = pika.BasicProperties(delivery_mode=2, headers={"x-delay": 300} if number % 7 == 0 else None)
                        channel.basic_publish("work", queue, f"{node} {number}", properties)
                    if node == 3:
                        channel.tx_commit()
                    self.confirmed.update(numbers)
                    time.sleep(0.01)
            time.sleep(0.2)

    def consume(self, node):
        while self.consuming:
            with contextlib.suppress(*CONNECTION_ERRORS), connect(self.cluster, node) as connection:
                channel, latest = connection.channel(), {}
                channel.basic_qos(prefetch_count=20)
                for queue in [*QUEUES, "dead"]:
                    channel.basic_consume(queue, lambda *delivery, queue=queue, latest=latest: self.receive(node, queue, latest, *delivery))
                while self.consuming and channel.is_open:
                    connection.process_data_events(0.2)
            time.sleep(0.2)

    def receive(self, node, queue, latest, channel, method, _properties, body):
        publisher, number = map(int, body.split())
        with self.lock:
            now = time.monotonic()
            self.deliveries += 1
            self.longest_gap[node, queue] = max(self.longest_gap[node, queue], now - self.last_delivery.get((node, queue), now))
            self.last_delivery[node, queue] = now
            if not method.redelivered:
                if (queue, number) in self.unflagged:
                    self.violations.append(f"{number} was delivered twice from {queue} without the flag")
                self.unflagged.add((queue, number))
                if queue != "dead" and number % 7:
                    if number < latest.get((queue, publisher), 0):
                        self.violations.append(f"{number} followed {latest[queue, publisher]} in {queue}")
                    latest[queue, publisher] = number
        if queue != "dead" and number % 13 == 0:
            channel.basic_reject(method.delivery_tag, requeue=False)
        else:
            self.finished.add(number)
            channel.basic_ack(method.delivery_tag)

    def wait_for_deliveries(self, nodes):
        """Waits until these nodes' consumers get messages from every queue, and returns their longest gap since the last call."""
        since = time.monotonic()
        keys = list(itertools.product(nodes, QUEUES))
        retry(lambda: require(all(self.last_delivery.get(key, 0) > since for key in keys), f"the consumers of {nodes} do not resume"))
        with self.lock:
            gap = max(self.longest_gap[key] for key in keys)
            self.longest_gap.clear()
        return gap


def inject(trial, load, fault, node):
    cluster = trial.cluster
    begin, end = {
        "kill": (cluster.kill, cluster.start),
        "stop": (cluster.stop, cluster.start),
        "pause": (cluster.pause, cluster.resume),
        "isolate": (cluster.isolate, cluster.reconnect),
    }[fault]
    trial.note(f"{time.strftime('%H:%M:%S')} {fault} {node}")
    begin(node)
    retry(lambda: require(node not in cluster.metadata().brokers, f"node {node} is not fenced"))
    gap = load.wait_for_deliveries(peers_of(node))
    time.sleep(trial.random.uniform(0, 2))
    end(node)
    cluster.avoided.discard(node)
    cluster.wait_in_sync()
    load.wait_for_deliveries(NODES)
    return gap


def lose_transient_queue(cluster):
    """Its publishers on other nodes keep their connections, and get no confirm for what is lost."""
    owner = connect(cluster, 1)
    owner.channel().queue_declare("brief", exclusive=True)
    with connect(cluster, 2) as connection:
        plain, confirmed = connection.channel(), connection.channel()
        confirmed.confirm_delivery()
        cluster.kill(1)
        plain.basic_publish("", "brief", b"lost")
        with contextlib.suppress(pika.exceptions.NackError, pika.exceptions.UnroutableError):
            confirmed.basic_publish("", "brief", b"lost", mandatory=True)
            expect(False, "a message for a lost queue was confirmed")
        plain.queue_declare("brief", exclusive=True)
    cluster.start(1)
    cluster.wait_in_sync()


def pause_exclusive_queue(cluster):
    """The queue outlives the fencing of its node, and gets what was published meanwhile."""
    with connect(cluster, 1) as owner, connect(cluster, 2) as publisher:
        channel = owner.channel()
        channel.queue_declare("patient", exclusive=True)
        cluster.pause(1)
        retry(lambda: require(1 not in cluster.metadata().brokers, "node 1 is not fenced"))
        publisher.channel().basic_publish("", "patient", b"meanwhile")
        publisher.sleep(PAUSE_SECONDS)
        cluster.resume(1)
        cluster.avoided.discard(1)
        cluster.wait_in_sync()
        retry(lambda: require(channel.basic_get("patient")[2] == b"meanwhile", "the paused node's queue has not got its message"))


def run(trial, minutes):
    pause_exclusive_queue(trial.cluster)
    lose_transient_queue(trial.cluster)
    cluster, load, gaps = trial.cluster, Load(trial.cluster), collections.defaultdict(list)
    load.declare()
    for thread in load.publishers + load.consumers:
        thread.start()
    try:
        deadline = time.monotonic() + 60 * minutes
        for index, fault in enumerate(itertools.cycle(["kill", "pause", "isolate", "stop"])):
            if index >= 4 and time.monotonic() > deadline:
                break
            load.wait_for_deliveries(NODES)
            node = trial.random.choice(NODES)
            cluster.move_leaders({Partition(f"queue.{trial.random.choice(QUEUES)}", 0): node})
            load.wait_for_deliveries(NODES)
            gaps[fault].append(inject(trial, load, fault, node))
            print(f"{fault:<8} node {node}: longest gap {gaps[fault][-1]:.1f} s, {len(load.confirmed)} messages confirmed", flush=True)
            expect(not load.violations, "; ".join(load.violations[:5]))
            expect(gaps[fault][-1] < MAX_RESUME_SECONDS, f"the consumers paused for {gaps[fault][-1]:.0f} s")
        load.publishing = False
        for thread in load.publishers:
            thread.join(60)
        retry(lambda: require(load.confirmed <= load.finished, f"lost: {sorted(load.confirmed - load.finished)[:20]}"))
        retry(lambda: require(count_left(cluster) == 0, "the queues do not become empty"))
        expect(not load.violations, "; ".join(load.violations[:5]))
    finally:
        load.publishing = load.consuming = False
    for fault, found in gaps.items():
        print(f"{fault:<8} {len(found)} times: median gap {sorted(found)[len(found) // 2]:.1f} s, longest {max(found):.1f} s")
    print(f"{len(load.confirmed)} messages confirmed, {load.deliveries} deliveries")


def count_left(cluster):
    with connect(cluster, 1) as connection:
        return sum(connection.channel().queue_declare(queue, passive=True).method.message_count for queue in [*QUEUES, "dead"])


def scenario(minutes):
    settings = {"amqp.listener": f"127.0.0.1:{{port+{300 + AMQP_PORT_DISTANCE}}}", "share.coordinator.state.topic.num.partitions": 3}
    return Scenario("queues", lambda trial: run(trial, minutes), settings)
