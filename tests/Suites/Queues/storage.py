"""What a durable queue keeps and frees on one node's disk, also across kills."""
import os
import tempfile
import time
from pathlib import Path

import pika
from free_port import free_port
from launcher import Launcher
from waiting import Failure, expect, require, retry

MIB = 1 << 20


class Node:
    def __init__(self, directory):
        settings = {"amqp.listener": "127.0.0.1:{port+300}", "console.enabled": "false"}
        self.launcher = Launcher(directory, free_port(300), 1, settings)

    def start(self):
        self.launcher.start()
        self.connect()

    def connect(self):
        parameters = pika.ConnectionParameters("127.0.0.1", self.launcher.port + 300, connection_attempts=120, retry_delay=0.5)
        self.connection = pika.BlockingConnection(parameters)
        self.channel = self.connection.channel()

    def restart(self, while_down=lambda: None):
        self.launcher.kill()
        while_down()
        self.launcher.restart()
        self.connect()

    def fill(self, queue, bodies, arguments=None, properties=lambda _: None):
        self.channel.queue_declare(queue, durable=True, arguments=arguments)
        for index, body in enumerate(bodies):
            self.channel.basic_publish("", queue, body, properties(index))
        return self.count(queue)

    def count(self, queue):
        return self.channel.queue_declare(queue, passive=True).method.message_count

    def take(self, queue, count):
        """Returns the bodies and flags of the next messages, once their acknowledgements are stored."""
        taken = []
        with self.connection.channel() as channel:
            channel.basic_qos(prefetch_count=min(count, 1000))
            for method, _, body in channel.consume(queue, inactivity_timeout=30):
                expect(method, f"{queue} stopped after {len(taken)} of {count} messages")
                taken.append((body, method.redelivered))
                channel.basic_ack(method.delivery_tag)
                if len(taken) == count:
                    return taken

    def segments(self, queue):
        return sorted(Path(self.launcher.data(), f"queue.{queue}-0").glob("*.log*"))

    def disk_bytes(self, queue):
        try:
            return sum(segment.stat().st_blocks * 512 for segment in self.segments(queue))
        except FileNotFoundError:
            return self.disk_bytes(queue)


def numbers(first, end):
    return [str(number).encode() for number in range(first, end)]


def acknowledged_messages_free_their_space(node):
    node.fill("large", [bytes(MIB)] * 80 + [bytes(16 * MIB)])
    expect(node.disk_bytes("large") > 96 * MIB, "the messages are not on disk")
    node.take("large", 81)
    retry(lambda: require(node.disk_bytes("large") < MIB, f"an empty queue uses {node.disk_bytes('large')} bytes"))


def one_slow_message_blocks_nothing_and_survives_a_kill(node):
    node.fill("slow", numbers(0, 20_000))
    node.connection.channel().basic_get("slow")
    expect([body for body, _ in node.take("slow", 12_000)] == numbers(1, 12_001), "the messages behind it are out of order")
    node.restart()
    expect(node.count("slow") == 8000, f"{node.count('slow')} messages remain")
    taken = node.take("slow", 8000)
    expect([body for body, _ in taken] == [b"0", *numbers(12_001, 20_000)] and taken[0][1], "other messages have returned")


def priorities_order_a_backlog_across_a_kill(node):
    node.fill("ranked", numbers(0, 9000), {"x-max-priority": 5}, lambda index: pika.BasicProperties(priority=index % 3))
    taken = node.take("ranked", 4000)
    node.restart()
    taken += node.take("ranked", 5000)
    expect([int(body) for body, _ in taken] == sorted(range(9000), key=lambda number: -(number % 3)), "the order is wrong")


def new_messages_arrive_after_the_log_has_lost_acknowledged_ones(node):
    node.fill("torn", numbers(0, 5))
    node.connection.channel().basic_get("torn")
    size = node.segments("torn")[-1].stat().st_size
    node.fill("torn", numbers(5, 10))
    node.take("torn", 9)
    node.restart(lambda: os.truncate(node.segments("torn")[-1], size))
    node.fill("torn", numbers(10, 20))
    expect([body for body, _ in node.take("torn", 11)] == [b"0", *numbers(10, 20)], "new messages look finished")


def delays_and_ttls_end_after_a_kill_without_a_client(node):
    node.channel.exchange_declare("later", "x-delayed-message", durable=True, arguments={"x-delayed-type": "fanout"})
    node.fill("due", [])
    node.channel.queue_bind("due", "later")
    started = time.monotonic()
    for body in numbers(0, 500):
        node.channel.basic_publish("later", "", body, pika.BasicProperties(headers={"x-delay": 5000}))
    node.fill("brief", [b"expired"], {"x-message-ttl": 5000, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "due"})
    node.restart()
    retry(lambda: require(node.count("due") > 0, "nothing becomes due"))
    expect(time.monotonic() - started >= 5, "a message is early")
    retry(lambda: require(node.count("due") >= 501, "some messages do not arrive"))
    expect({body for body, _ in node.take("due", node.count("due"))} == {b"expired", *numbers(0, 500)}, "other messages have arrived")


def a_fanout_needs_memory_for_few_copies(node):
    def peak_mib():
        return int(Path(f"/proc/{node.launcher.pid()}/status").read_text().split("VmHWM:")[1].split()[0]) // 1024

    queues = [f"copy-{index}" for index in range(80)]
    for queue in queues:
        node.fill(queue, [])
        node.channel.queue_bind(queue, "amq.fanout")
    before, body = peak_mib(), os.urandom(8 * MIB)
    node.channel.basic_publish("amq.fanout", "", body)
    retry(lambda: require(all(node.count(queue) == 1 for queue in queues), "the message has not reached all queues"))
    expect(peak_mib() - before < 250, f"writing it took {peak_mib() - before} MiB")
    node.restart()
    expect(all(node.count(queue) == 1 for queue in queues), "a queue has lost the message")
    expect(peak_mib() - before < 250, f"loading it took {peak_mib() - before} MiB")
    expect(node.take(queues[-1], 1) == [(body, False)], "the message has changed")


CHECKS = [
    acknowledged_messages_free_their_space, one_slow_message_blocks_nothing_and_survives_a_kill, priorities_order_a_backlog_across_a_kill,
    new_messages_arrive_after_the_log_has_lost_acknowledged_ones, delays_and_ttls_end_after_a_kill_without_a_client,
    a_fanout_needs_memory_for_few_copies,
]


def run():
    results = []
    with tempfile.TemporaryDirectory(prefix="queues.") as directory:
        node = Node(directory)
        try:
            node.start()
            for check in CHECKS:
                try:
                    check(node)
                    results.append(True)
                    print(f"{check.__name__} passed", flush=True)
                except Failure as failure:
                    results.append(False)
                    print(f"{check.__name__} failed: {failure}", flush=True)
        finally:
            node.launcher.stop()
    return results
