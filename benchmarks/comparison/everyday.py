"""A modest load from librdkafka, and the idle cluster."""
import importlib
import random
import struct
import sys
import time
from argparse import Namespace
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from functools import partial
from types import ModuleType

import wire
from wire.latencies import Sample

from . import durability
from .clusters import ComparedCluster
from .counters import Usage, system_call_rate
from .results import Figures
from .warm_up import duration, run_until_warm

RATE, PARTITIONS, RECORD_BYTES = 300, 48, 1024
SLICE_FACTOR = 7.5  # Of `options.seconds`, which makes 15 s in a full report.
DELIVERY_TIMEOUT = 60
DEFAULTS = "default settings"
DEFAULT_TOPIC, UNSYNCED_TOPIC = "everyday", "unsynced"
DUE = struct.Struct(">d")


def load_librdkafka() -> ModuleType:
    sys.path.append("/usr/lib/python3/dist-packages")
    return importlib.import_module("confluent_kafka")


class Application:
    """A producer, and a consumer in a group."""

    def __init__(self, bootstrap: str, topic: str, settings: Mapping[str, str] | None = None,
                 producer_settings: Mapping[str, str] | None = None, bodies: Sequence[bytes] = ()) -> None:
        """Without `bodies`, the records are random."""
        library, connection = load_librdkafka(), {"bootstrap.servers": bootstrap, "socket.nagle.disable": True, **(settings or {})}
        self._topic, self._bodies = topic, bodies
        self._producer = library.Producer({**connection, "enable.idempotence": True, **(producer_settings or {})})
        self._consumer = library.Consumer(connection | {"group.id": topic, "auto.offset.reset": "earliest"})
        self._consumer.subscribe([topic])

    def run(self, rate: int, seconds: float) -> list[Sample]:
        """Sends on a schedule, and returns when every record has been consumed."""
        start = time.monotonic()
        schedule = [start + index / rate for index in range(max(1, round(rate * seconds)))]
        with ThreadPoolExecutor(1) as thread:
            sending = thread.submit(self._send, schedule)
            try:
                return self._receive(set(schedule))
            finally:
                sending.result()

    def close(self) -> None:
        self._consumer.close()
        self._producer.flush(DELIVERY_TIMEOUT)
        del self._producer  # It has no method that closes its connections.

    def _send(self, schedule: list[float]) -> None:
        for due in schedule:
            body = random.choice(self._bodies) if self._bodies else random.randbytes(RECORD_BYTES - DUE.size)
            if (wait := due - time.monotonic()) > 0:
                time.sleep(wait)
            self._producer.produce(self._topic, DUE.pack(due) + body, key=random.randbytes(8))
            self._producer.poll(0)

    def _receive(self, missing: set[float]) -> list[Sample]:
        samples = []
        while missing:
            record = self._consumer.poll(DELIVERY_TIMEOUT)
            if record is None or record.error():
                raise RuntimeError(f"{len(missing)} records were not consumed: {'timed out' if record is None else record.error()}")
            if (due := DUE.unpack_from(record.value())[0]) in missing:  # Others remain from a turn that failed.
                missing.remove(due)
                samples.append(Sample(due, time.monotonic() - due))
        return samples


def _modes_by_topic(cluster: ComparedCluster) -> dict[str, list[str]]:
    """Kafka does not sync by default, so one measurement serves both of its rows."""
    if cluster.is_ours:
        return {DEFAULT_TOPIC: [DEFAULTS], UNSYNCED_TOPIC: [durability.NEITHER_SYNCS]}
    return {DEFAULT_TOPIC: [DEFAULTS, durability.NEITHER_SYNCS]}


@contextmanager
def _started(cluster: ComparedCluster, topic: str, lead_in: float) -> Iterator[Application]:
    with closing(Application(cluster.bootstrap, topic)) as application:
        application.run(RATE, lead_in)
        yield application


def warm_up(cluster: ComparedCluster, options: Namespace) -> Figures:
    """Deletes the other topics, because even an idle partition adds to the cost of each of Kafka's replica fetches."""
    def run(topic: str) -> None:
        with _started(cluster, topic, options.seconds) as application:
            application.run(2 * RATE, 4 * options.seconds)

    cluster.delete(cluster.list_topics())
    for topic in _modes_by_topic(cluster):
        settings = durability.topic_settings(cluster, durability.NEITHER_SYNCS) if topic == UNSYNCED_TOPIC else {}
        wire.create_topic(cluster.bootstrap, topic, PARTITIONS, cluster.replication, {"min.insync.replicas": "2"} | settings)
    seconds = duration(cluster, options) * (2 / 3 if cluster.warm_ups else 1.5)
    run_until_warm(cluster, [partial(run, topic) for topic in _modes_by_topic(cluster)], seconds)
    return {}


def load(cluster: ComparedCluster, options: Namespace) -> Figures:
    figures: Figures = {}
    for topic, modes in _modes_by_topic(cluster).items():
        with _started(cluster, topic, options.seconds) as application:
            usage = Usage(cluster)
            samples = application.run(RATE, SLICE_FACTOR * options.seconds)
            measured = {"CPU microseconds a record": usage.cpu_seconds() / len(samples) * 1e6,
                        "wake-ups per record": usage.wake_ups() / len(samples),
                        "end-to-end p50 ms": wire.percentile_ms(samples, 0.5), "end-to-end p99 ms": wire.percentile_ms(samples, 0.99)}
        figures |= {f"{mode}, {key}": value for mode in modes for key, value in measured.items()}
    return figures


def system_calls(cluster: ComparedCluster, options: Namespace) -> Figures:
    figures: Figures = {}
    for topic, modes in _modes_by_topic(cluster).items():
        with _started(cluster, topic, options.seconds) as application, ThreadPoolExecutor(1) as thread:
            counting = thread.submit(system_call_rate, cluster, 2 * options.seconds)
            while not counting.done():
                application.run(RATE, 3 * options.seconds)
        if rate := counting.result():
            figures |= {f"{mode}, system calls per record": rate / RATE for mode in modes}
    rate = system_call_rate(cluster, 2.5 * options.seconds, delay=options.seconds)
    return figures | ({"idle cluster, system calls/s": rate} if rate else {})


def idle(cluster: ComparedCluster, options: Namespace) -> Figures:
    usage, seconds = Usage(cluster), 5 * options.seconds
    time.sleep(seconds)
    return {"idle cluster, CPU ms/s": usage.cpu_seconds() / seconds * 1000, "idle cluster, wake-ups/s": usage.wake_ups() / seconds}
