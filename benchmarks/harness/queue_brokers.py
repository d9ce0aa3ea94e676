"""Starts ActorBroker or RabbitMQ with AMQP 0-9-1, and drives a durable queue with RabbitMQ's PerfTest."""
import contextlib
import importlib
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

ROOT = Path(__file__).resolve().parents[2]
RABBITMQ = str(Path(os.environ.get("PEERS", ROOT.parent / "shared" / "peers")) / "rabbitmq" / "run")
sys.path += [str(ROOT / "tests" / "Harness"), "/usr/lib/python3/dist-packages"]
pika = importlib.import_module("pika")
launchers = importlib.import_module("launcher")
ports = importlib.import_module("free_port")

OURS, THEIRS = "ActorBroker", "RabbitMQ"
REPORT = re.compile(r"time [\d.]+ s,.*received: (\d+) msg/s.*? consumer latency: \d+/\d+/\d+/\d+/(\d+)")


class Measured(NamedTuple):
    rate: float  # Messages per second.
    cpu_us: float  # Per message.
    p99_ms: float  # The median of the one-second intervals.


class Broker:
    def __init__(self, name: str, directory: str, nodes: int, flush_mode: str | None) -> None:
        self.name, self.nodes = name, nodes
        port = ports.free_port(10, 20, 21, 101, 201, 300)
        settings = {"amqp.listener": "127.0.0.1:{port+300}", "console.enabled": "false"}
        if flush_mode:
            settings["topics.defaults.flush.mode"] = flush_mode
        self.launcher = launchers.Launcher(directory, port, nodes, settings) if name == OURS else launchers.Launcher(
            directory, port, nodes, script=RABBITMQ)
        self.ports = [port + index + (300 if name == OURS else 0) for index in range(nodes)]

    def connect(self, index: int = 0) -> Any:
        return pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", self.ports[index], connection_attempts=60, retry_delay=0.5))

    def cpu_seconds(self) -> float:
        return sum(time.clock_gettime(~self.launcher.pid(node) << 3 | 2) for node in range(1, self.nodes + 1))

    def resident_mib(self) -> float:
        return int(Path(f"/proc/{self.launcher.pid()}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 2**20

    def perf_test(self, *options: object, prefetch: int = 3000) -> list[str]:
        uris = ",".join(f"amqp://127.0.0.1:{port}" for port in self.ports)
        return [RABBITMQ, "perf-test", "--uris", uris, "--quorum-queue", "--confirm", "3000", "--qos", str(prefetch),
                "--multi-ack-every", "100" if prefetch >= 1000 else "1", *map(str, options)]

    def measure(self, size: int, seconds: int, *options: object) -> Measured:
        """Measures the last two thirds of a load on a quorum queue."""
        command = self.perf_test("--queue", "load", "--size", size, "--producers", self.nodes, "--consumers", self.nodes, *options)
        return self.sample(command, seconds // 3, seconds - seconds // 3)

    def sample(self, command: list[str], warm_seconds: int, seconds: int) -> Measured:
        """Runs PerfTest, and then deletes the queue `load`."""
        samples = []
        command = [*command, "--metrics-format", "default", "--time", str(warm_seconds + seconds)]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as load:
            try:
                for line in load.stdout or []:
                    if found := REPORT.search(line):
                        samples.append((int(found[1]), int(found[2]) / 1000, self.cpu_seconds(), time.monotonic()))
            finally:
                load.kill()
        with self.connect() as connection:
            connection.channel().queue_delete("load")
        first, *kept = samples[warm_seconds:warm_seconds + seconds - 1]  # The last second includes the disconnection.
        rate = statistics.mean(sample[0] for sample in kept)
        load_share = (kept[-1][2] - first[2]) / (kept[-1][3] - first[3])
        return Measured(rate, load_share / rate * 1e6, statistics.median(sample[1] for sample in kept))


@contextlib.contextmanager
def running(name: str, nodes: int, flush_mode: str | None = "group-commit") -> Iterator[Broker]:
    with tempfile.TemporaryDirectory(prefix="queues.", dir=os.environ.get("BENCHMARK_DIR")) as directory:
        broker = Broker(name, directory, nodes, flush_mode)
        try:
            broker.launcher.start()
            for index in range(nodes):
                broker.connect(index).close()
            yield broker
        finally:
            broker.launcher.stop()
