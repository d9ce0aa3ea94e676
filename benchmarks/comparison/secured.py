"""Loads from librdkafka on a cluster with TLS for clients and between nodes, passwords and ACLs. Each also measures its floor."""
import json
import random
import struct
import subprocess
from argparse import Namespace
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from functools import partial
from pathlib import Path

import wire
from wire.messages import array

from . import durability, tls_floor
from .clusters import PASSWORD, USER, ComparedCluster
from .counters import Usage
from .everyday import DEFAULTS, SLICE_FACTOR, Application
from .results import FLOOR_PREFIX, Figures
from .warm_up import duration, run_until_warm

RATE, PARTITIONS, LINGER_MS, OTHER_GROUPS = 3000, 24, 50, 2
DEFAULT_TOPIC, UNSYNCED_TOPIC, REPLAY_TOPIC, CONNECT_TOPIC = (f"{USER}.{name}" for name in ("orders", "unsynced", "replay", "hits"))
STREAM_KEY, REPLAY_KEY, CONNECT_KEY = "stream, CPU microseconds a record", "replay, CPU s/GB", "short-lived client, CPU ms"
CREATE_ACLS, TOPIC, GROUP, PREFIXED, ALL, ALLOW = 30, 2, 3, 4, 2, 3

# For each batch, the nodes read a message and write one this often: for the producer, at both ends for two followers, and for each group.
EXCHANGES_PER_BATCH = 1 + 2 * 2 + 1 + OTHER_GROUPS
# A client connects to its first node, and in two of three cases also to the leader. Each connection asks for the API versions, logs in
# with two requests, and gets metadata or produces.
CONNECTIONS_PER_CLIENT, EXCHANGES_PER_CONNECTION = 5 / 3, 4


def _client_settings(cluster: ComparedCluster) -> dict[str, str]:
    return {"bootstrap.servers": cluster.tls_bootstrap.split(",")[0], "security.protocol": "SASL_SSL", "ssl.ca.location": cluster.authority,
            "sasl.mechanism": "PLAIN", "sasl.username": USER, "sasl.password": PASSWORD, "socket.nagle.disable": "true"}


def _kcat(cluster: ComparedCluster, *arguments: str) -> list[str]:
    return ["kcat", "-q", *(word for name, value in _client_settings(cluster).items() for word in ("-X", f"{name}={value}")), *arguments]


def _orders() -> list[bytes]:
    """Returns JSON of about 450 bytes, which compresses as applications' events do."""
    source, cities = random.Random(0), ["Lisbon", "Osaka", "Quito", "Lagos", "Perth", "Turin"]
    return [json.dumps({"order": source.randbytes(16).hex(), "buyer": source.randrange(1_000_000), "items": [
        {"article": source.randrange(100_000), "warehouse": source.choice(cities), "cents": source.randrange(10_000)} for _ in range(7)]},
    ).encode() for _ in range(5000)]


def _grant(cluster: ComparedCluster) -> None:
    acls = (struct.pack(">b", kind) + wire.string(f"{USER}.") + struct.pack(">b", PREFIXED) + wire.string(f"User:{USER}") + wire.string("*")
            + struct.pack(">bb", ALL, ALLOW) for kind in (TOPIC, GROUP))
    with wire.connect(cluster.address(), 60) as connection:
        response = wire.call(connection, CREATE_ACLS, 1, array(acls))
    for _ in range(response.take("4xi")):
        error, message = response.take("h"), response.str()
        if error:
            raise RuntimeError(f"Failed to create an ACL: error {error}, {message}")


def _modes_by_topic(cluster: ComparedCluster) -> dict[str, list[str]]:
    """Kafka does not sync by default, so one measurement serves both of its rows."""
    if cluster.is_ours:
        return {DEFAULT_TOPIC: [DEFAULTS], UNSYNCED_TOPIC: [durability.NEITHER_SYNCS]}
    return {DEFAULT_TOPIC: [DEFAULTS, durability.NEITHER_SYNCS]}


@contextmanager
def _streaming(cluster: ComparedCluster, topic: str, lead_in: float) -> Iterator[Application]:
    """Starts a producer and three groups, and waits until they have joined."""
    with ExitStack() as stack:
        readers = []
        for group in range(OTHER_GROUPS):
            readers.append(stack.enter_context(subprocess.Popen(_kcat(cluster, "-f", "", "-G", f"{topic}.{group}", topic))))
            stack.callback(readers[-1].terminate)
        producer = {"compression.type": "zstd", "linger.ms": str(LINGER_MS)}
        application = stack.enter_context(closing(Application("", topic, _client_settings(cluster), producer, _orders())))
        application.run(RATE, lead_in)
        yield application
        if any(reader.poll() is not None for reader in readers):
            raise RuntimeError("A consumer has exited.")


def _stored_bytes(cluster: ComparedCluster, topic: str) -> int:
    return sum(segment.stat().st_size for segment in Path(cluster.data()).glob(f"{topic}-*/*.log"))


def _replay(cluster: ComparedCluster) -> float:
    cpu = cluster.cpu()
    command = _kcat(cluster, "-X", "queued.max.messages.kbytes=1000000", "-C", "-t", REPLAY_TOPIC, "-o", "beginning", "-e", "-f", "%S\n")
    size = sum(map(int, subprocess.run(command, capture_output=True, check=True).stdout.split()))
    return (cluster.cpu() - cpu) / size * 1e9


def _connect(cluster: ComparedCluster, clients: int) -> float:
    cpu = cluster.cpu()
    for client in range(clients):
        subprocess.run(_kcat(cluster, "-P", "-t", CONNECT_TOPIC, "-p", str(client % 3)), input=b"hit\n", check=True)
    return (cluster.cpu() - cpu) / clients * 1000


def warm_up(cluster: ComparedCluster, options: Namespace) -> Figures:
    def stream_once(topic: str) -> None:
        with _streaming(cluster, topic, 2 * options.seconds) as application:
            application.run(RATE, SLICE_FACTOR * options.seconds)

    _grant(cluster)
    for topic in _modes_by_topic(cluster):
        settings = durability.topic_settings(cluster, durability.NEITHER_SYNCS) if topic == UNSYNCED_TOPIC else {}
        wire.create_topic(cluster.bootstrap, topic, PARTITIONS, cluster.replication, {"min.insync.replicas": "2"} | settings)
    run_until_warm(cluster, [partial(stream_once, topic) for topic in _modes_by_topic(cluster)], duration(cluster, options))
    return {}


def warm_up_others(cluster: ComparedCluster, options: Namespace) -> Figures:
    cluster.topic(CONNECT_TOPIC, 3)
    wire.produce(cluster.bootstrap, cluster.topic(REPLAY_TOPIC, 6), 3 * options.data_bytes // 2, 16384, 4096, -1, 2, 1)
    run_until_warm(cluster, [partial(_replay, cluster), partial(_connect, cluster, 60)], duration(cluster, options) / 2)
    return {}


def stream(cluster: ComparedCluster, options: Namespace) -> Figures:
    figures: Figures = {}
    for topic, modes in _modes_by_topic(cluster).items():
        with _streaming(cluster, topic, 3 * options.seconds) as application:
            stored, usage = _stored_bytes(cluster, topic), Usage(cluster)
            samples = application.run(RATE, SLICE_FACTOR * options.seconds)
            measured = {STREAM_KEY: usage.cpu_seconds() / len(samples) * 1e6,
                        "stream, end-to-end p99 ms": wire.percentile_ms(samples, 0.99)}
        figures |= {f"{mode}, {key}": value for mode in modes for key, value in measured.items()}
    if cluster.is_ours:
        batch_rate = PARTITIONS * 1000 / LINGER_MS
        size = (_stored_bytes(cluster, topic) - stored) / len(samples) * RATE / batch_rate
        exchange = tls_floor.exchange_seconds(cluster.key_store, round(size))
        floor = EXCHANGES_PER_BATCH * exchange * batch_rate / RATE * 1e6
        figures |= {f"{FLOOR_PREFIX}{key}": floor for key in figures if key.endswith(STREAM_KEY)}
    return figures


def replay(cluster: ComparedCluster, options: Namespace) -> Figures:
    figures = {REPLAY_KEY: _replay(cluster)}
    if cluster.is_ours:
        figures[FLOOR_PREFIX + REPLAY_KEY] = tls_floor.file_seconds_per_gb(cluster.key_store, 3 * options.data_bytes // 2)
    return figures


def connect(cluster: ComparedCluster, options: Namespace) -> Figures:
    clients = round(50 * options.seconds)
    figures = {CONNECT_KEY: _connect(cluster, clients)}
    if cluster.is_ours:
        seconds = tls_floor.connection_seconds(cluster.key_store, EXCHANGES_PER_CONNECTION, clients)
        figures[FLOOR_PREFIX + CONNECT_KEY] = CONNECTIONS_PER_CLIENT * seconds * 1000
    return figures
