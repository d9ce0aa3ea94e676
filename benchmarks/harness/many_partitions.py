"""Compares a topic of 10,000 partitions with one of 100 on a single node: throughput, and the cost of an incremental fetch.

Both topics receive the same bytes in the same batches. The consumer uses a fetch session (KIP-227) with the default size
limits of Kafka's Java consumer. The topics are reused between rounds.
"""
import argparse
import os
import socket
import struct
import time

import wire
from beside_kafka import Cluster, warm_memory

FEW, MANY = 100, 10_000
BATCH_BYTES, BATCHES_PER_REQUEST = 16384, 50
PASS_BYTES = 2 * MANY * BATCH_BYTES
PARTITION_MAX_BYTES, RESPONSE_MAX_BYTES, MAX_WAIT_MS = 1 << 20, 50 << 20, 500
LIST_OFFSETS, CREATE_PARTITIONS = 2, 37
TIMEOUT_SECONDS = 120

# Fetch version 11. Fields that the consumer does not need are skipped as padding.
REQUEST_PARTITION = struct.Struct(">iiqqi")
RESPONSE_HEADER = struct.Struct(">8xhii")  # error, session id, topic count
RESPONSE_PARTITION = struct.Struct(">ih24xi4xi")  # index, error, aborted transaction count, size of the records
BATCH_HEADER = struct.Struct(">qi11xi")  # base offset, length, last offset delta
BATCH_PREFIX_BYTES = 12


def encode_topic(topic: str) -> bytes:
    """Returns the start of an array that holds one topic."""
    return struct.pack(">ih", 1, len(topic)) + topic.encode()


class SessionConsumer:
    """Reads a topic from its current end. Each request lists only the partitions whose offset has moved."""

    def __init__(self, connection: socket.socket, topic: str, partitions: int) -> None:
        self.connection, self.topic = connection, encode_topic(topic)
        self.buffer = memoryview(bytearray(RESPONSE_MAX_BYTES + (4 << 20)))
        self.session_id = self.epoch = 0
        self.moved = self.list_end_offsets(partitions)
        self.send(wait_ms=0)
        self.receive()

    def list_end_offsets(self, partitions: int) -> list[tuple[int, int]]:
        latest = b"".join(struct.pack(">iq", partition, -1) for partition in range(partitions))
        body = struct.pack(">i", -1) + self.topic + struct.pack(">i", partitions) + latest
        self.connection.sendall(wire.frame(LIST_OFFSETS, 1, 1, body))
        rows = list(struct.iter_unpack(">ih8xq", self.read_frame()[8 + len(self.topic):]))
        if errors := {error for _, error, _ in rows if error}:
            raise RuntimeError(f"ListOffsets failed with errors {errors}")
        return [(partition, offset) for partition, _, offset in rows]

    def send(self, wait_ms: int = MAX_WAIT_MS) -> None:
        header = struct.pack(">iiiibii", -1, wait_ms, 1, RESPONSE_MAX_BYTES, 0, self.session_id, self.epoch)
        rows = [REQUEST_PARTITION.pack(partition, -1, offset, -1, PARTITION_MAX_BYTES) for partition, offset in self.moved]
        topics = (self.topic if rows else b"") + struct.pack(">i", len(rows)) + b"".join(rows)
        self.connection.sendall(wire.frame(wire.FETCH, 11, 1, header + topics + struct.pack(">ih", 0, 0)))
        self.epoch += 1
        self.moved = []

    def receive(self) -> int:
        """Returns the number of records in the next response."""
        frame = self.read_frame()
        error, self.session_id, topics = RESPONSE_HEADER.unpack_from(frame)
        if error or not self.session_id:
            raise RuntimeError(f"The broker did not keep the fetch session: error {error}")
        at, records = RESPONSE_HEADER.size, 0
        for _ in range(topics):
            at += len(self.topic)  # The partition count after the name is as long as the topic count before it.
            for _ in range(struct.unpack_from(">i", frame, at - 4)[0]):
                partition, error, aborted, size = RESPONSE_PARTITION.unpack_from(frame, at)
                if error or aborted > 0:
                    raise RuntimeError(f"Failed to fetch partition {partition}: error {error}, {aborted} aborted transactions")
                at += RESPONSE_PARTITION.size
                if size > 0:
                    records += self.advance(partition, at, at + size)
                    at += size
        return records

    def advance(self, partition: int, at: int, end: int) -> int:
        """Moves past the whole batches in a range of the buffer, and returns their record count. Kafka may cut the last batch."""
        records = offset = 0
        while at + BATCH_HEADER.size <= end:
            base, length, delta = BATCH_HEADER.unpack_from(self.buffer, at)
            at += BATCH_PREFIX_BYTES + length
            if at <= end:
                records += delta + 1
                offset = base + delta + 1
        if records:
            self.moved.append((partition, offset))
        return records

    def consume(self, records: int) -> None:
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while records > 0 and time.monotonic() < deadline:
            self.send()
            records -= self.receive()
        if records:
            raise RuntimeError(f"The produced and consumed record counts differ by {records}")

    def close(self) -> None:
        self.epoch, self.moved = -1, []
        self.send(wait_ms=0)
        self.read_frame()

    def read_frame(self) -> memoryview:
        return self.read(int.from_bytes(self.read(4), "big"))

    def read(self, size: int) -> memoryview:
        at = 0
        while at < size:
            received = self.connection.recv_into(self.buffer[at:size])
            if not received:
                raise ConnectionError("The broker closed the connection")
            at += received
        return self.buffer[:size]


def ensure_topic(cluster: Cluster, topic: str, partitions: int) -> None:
    """Creates a missing topic in two halves, because Kafka rejects 10,000 partitions in one request."""
    with wire.connect(cluster.bootstrap, TIMEOUT_SECONDS) as connection:
        if wire.metadata(connection, [topic])[1].get(topic):
            return
        wire.create_topic(cluster.bootstrap, topic, partitions // 2, timeout=TIMEOUT_SECONDS)
        wire.call(connection, CREATE_PARTITIONS, 1, encode_topic(topic) + struct.pack(">iiib", partitions, -1, TIMEOUT_SECONDS * 1000, 0))
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while len(wire.metadata(connection, [topic])[1][topic]) < partitions or not wire._serving(cluster.bootstrap, topic):
            if time.monotonic() > deadline:
                raise TimeoutError(f"The broker does not serve all partitions of {topic}")
            time.sleep(0.2)


def measure_throughput(cluster: Cluster, topic: str, consumer: SessionConsumer, passes: int) -> tuple[float, float]:
    """Returns the MB/s of producing to all partitions, and of then fetching those records."""
    megabytes = producing = fetching = 0.0
    for _ in range(passes):
        warm_memory(2 * PASS_BYTES)  # for the page cache and the prepared requests
        produced = wire.produce(cluster.bootstrap, topic, PASS_BYTES, BATCH_BYTES, 1024, 1, BATCHES_PER_REQUEST, 2)
        started = time.perf_counter()
        consumer.consume(int(produced["records"]))
        fetching += time.perf_counter() - started
        producing += produced["seconds"]
        megabytes += produced["bytes"] / 1e6
    return megabytes / producing, megabytes / fetching


def measure_single_change(cluster: Cluster, topic: str, consumer: SessionConsumer, seconds: float) -> float:
    """Returns the broker's CPU microseconds for a waiting fetch and the one-record append that completes it."""
    request = wire.produce_body(topic, [(0, wire.batch(1, 100))], 1)
    with wire.connect(cluster.bootstrap, TIMEOUT_SECONDS) as producer:
        fetches, cpu, deadline = 0, cluster.cpu(), time.monotonic() + seconds
        while time.monotonic() < deadline:
            consumer.send()
            wire.call(producer, wire.PRODUCE, 7, request)
            consumer.consume(1 - consumer.receive())
            fetches += 1
        return float(cluster.cpu() - cpu) / fetches * 1e6


def measure_topic(cluster: Cluster, topic: str, partitions: int, quick: bool) -> tuple[float, float, float]:
    """Runs each load twice, and discards the first result as a warm-up."""
    ensure_topic(cluster, topic, partitions)
    os.sync()
    with wire.connect(cluster.bootstrap, TIMEOUT_SECONDS) as connection:
        consumer = SessionConsumer(connection, topic, partitions)
        for passes in (1,) if quick else (1, 2):
            produced, fetched = measure_throughput(cluster, topic, consumer, passes)
        for seconds in (0.1,) if quick else (0.5, 0.7):
            cpu = measure_single_change(cluster, topic, consumer, seconds)
        consumer.close()
    return produced, fetched, cpu


def measure(cluster: Cluster, options: argparse.Namespace) -> dict[str, float]:
    few_produced, few_fetched, few_cpu = measure_topic(cluster, "few", FEW, options.quick)
    many_produced, many_fetched, many_cpu = measure_topic(cluster, "many", MANY, options.quick)
    return {
        "producing to 100, MB/s": few_produced,
        "producing to 10,000, MB/s": many_produced,
        "producing, 10,000 to 100 partitions": many_produced / few_produced,
        "fetching from 100, MB/s": few_fetched,
        "fetching from 10,000, MB/s": many_fetched,
        "fetching, 10,000 to 100 partitions": many_fetched / few_fetched,
        "one append and its fetch in a session of 100, CPU microseconds": few_cpu,
        "one append and its fetch in a session of 10,000, CPU microseconds": many_cpu,
    }
