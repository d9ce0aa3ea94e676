"""Start, crash recovery, and the catch-up of a follower that has lost its logs."""
import multiprocessing
import shutil
import signal
import struct
import time
from argparse import Namespace
from multiprocessing.connection import Connection
from pathlib import Path

import wire
from wire.messages import array

from .clusters import ComparedCluster, failovers, rest_disk
from .results import Figures

LOST_TOPIC, STEADY_TOPIC, STEADY_RATE = "lost", "steady", 200


def start(cluster: ComparedCluster, options: Namespace) -> Figures:
    cluster.end(1, signal.SIGTERM)
    started = time.monotonic()
    cluster.restart(1)
    wire.first_metadata(cluster.bootstrap)
    return {"start s": time.monotonic() - started}


def idle(cluster: ComparedCluster, options: Namespace) -> Figures:
    """Runs after `start`, whose restart rewrote the pid file."""
    age = time.time() - Path(cluster.dir, "1.pid").stat().st_mtime
    time.sleep(max(0, 6 * options.seconds - age))
    cpu = cluster.cpu()
    time.sleep(options.seconds)
    return {"idle RSS MiB": cluster.resident(), "idle CPU ms/s": (cluster.cpu() - cpu) / options.seconds * 1000}


def recovery(cluster: ComparedCluster, options: Namespace) -> Figures:
    topic = cluster.topic("crash", 100)
    sent = wire.produce(cluster.bootstrap, topic, 2 * options.data_bytes, 65536, 1024, 1, 10, 2)
    cluster.end(1, signal.SIGKILL)
    started = time.monotonic()
    cluster.restart(1)
    failovers.until("all partitions serve fetches", lambda: wire.is_serving(cluster.bootstrap, topic))
    figures = {"recovery s": time.monotonic() - started, "recovery CPU s": cluster.cpu()}
    read = wire.consume(cluster.bootstrap, topic, until=sent["records"])
    return figures | {"acknowledged records missing": sent["records"] - read["records"]}


def _create_steady_topic(address: str, first: int, second: int) -> None:
    assignments = array(struct.pack(">iiii", partition, 2, *replicas)
                        for partition, replicas in enumerate([(first, second), (second, first)] * 2))
    topic = wire.string(STEADY_TOPIC) + struct.pack(">ih", -1, -1) + assignments + array([])
    with wire.connect(address, 30) as connection:
        wire.call(connection, wire.CREATE_TOPICS, 4, array([topic]) + struct.pack(">ib", 30000, 0))
    failovers.until("the producer's topic serves fetches", lambda: wire.is_serving(address, STEADY_TOPIC))


def _produce_steadily(address: str, pipe: Connection) -> None:
    """Produces until the pipe has a message, and responds with the samples."""
    pipe.send(wire.produce_on_schedule(address, STEADY_TOPIC, STEADY_RATE, lambda _: pipe.poll(), wire.batch(10, 1024), -1))


def _restore(cluster: ComparedCluster, follower: int, address: str) -> tuple[float, float]:
    """Starts the follower, and returns when its first records arrived and when it was in sync."""
    cluster.restart(follower)
    data = Path(cluster.data(follower))
    failovers.until("the first records arrive", lambda: any(log.stat().st_size for log in data.glob(f"{LOST_TOPIC}-*/*.log")))
    first_records = time.monotonic()
    failovers.until("all replicas are in sync", lambda: failovers.is_whole(address, LOST_TOPIC))
    return first_records, time.monotonic()


def catch_up(cluster: ComparedCluster, options: Namespace) -> Figures:
    """One producer runs throughout, because the nodes learn the quiet latency from it and stop pacing without it."""
    cluster.delete(cluster.list_topics() & {LOST_TOPIC, STEADY_TOPIC})
    sent = wire.produce(cluster.bootstrap, cluster.topic(LOST_TOPIC, 8), options.data_bytes, 65536, 1024, -1, 8, 2)
    controller = failovers.until("a controller", lambda: failovers.controller(cluster.address()))
    follower, address = controller % 3 + 1, cluster.address(controller)
    _create_steady_topic(address, controller, follower % 3 + 1)
    cluster.end(follower, signal.SIGTERM)
    failovers.until("the follower leaves the ISR",
                    lambda: all(follower not in in_sync for _, in_sync in failovers.states_at(address, LOST_TOPIC).values()))
    for log in Path(cluster.data(follower)).glob(f"{LOST_TOPIC}-*"):
        shutil.rmtree(log)
    rest_disk(options)
    pipe, child_pipe = multiprocessing.Pipe()
    producer = multiprocessing.get_context("fork").Process(target=_produce_steadily, args=(address, child_pipe))
    producer.start()
    child_pipe.close()
    try:
        quiet_start = time.monotonic() + options.seconds
        time.sleep(4 * options.seconds)
        quiet_end = time.monotonic()
        first_records, in_sync = _restore(cluster, follower, address)
        pipe.send("stop")
        samples = pipe.recv()
    finally:
        producer.kill()
        producer.join()
    quiet = wire.percentile_ms((sample for sample in samples if quiet_start <= sample.due < quiet_end), 0.99)
    during = wire.percentile_ms((sample for sample in samples if first_records <= sample.due < in_sync), 0.99)
    return {"catch-up rate, MB/s": sent["bytes"] / (in_sync - first_records) / 1e6, "quiet producer p99, ms": quiet,
            "producer p99 during catch-up, ms": during, "producer p99, ratio of catch-up to quiet": during / quiet}
