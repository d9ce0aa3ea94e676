"""Kafka's protocol: producers, groups, transactions, compaction, topic churn, tiering and a cluster link."""
import contextlib
import importlib
import os
import subprocess
from pathlib import Path

import wire
from beside_kafka import Cluster, root

from .target import SHORT_LIVED, TIMEOUT, Target, require

transactional_load = importlib.import_module("transactional_load")  # The module is untyped.
# These clients do not follow a new leader or coordinator, so they must fail and start again.
transactional_load.COME_AGAIN.difference_update({6, 16})

PROGRAM = os.environ.get("ACTORBROKER") or str(Path(root, "artifacts", "actorbroker", "actorbroker"))
TOPICS: dict[str, dict[str, str | int]] = {
    "plain": {}, "transactions": {}, "compacted": {"cleanup.policy": "compact"},
    "tiered": {"remote.storage.enable": "true", "local.retention.ms": 20_000, "retention.ms": 240_000}}


class KafkaLoads:
    def __init__(self, target: Target, source: Cluster) -> None:
        """`source` is another cluster, from which a link mirrors."""
        self._target, self._bootstrap, self._source = target, target.cluster.bootstrap, source
        self._batch = transactional_load.PreparedBatch(10, 100)
        self._mirrored = 0
        self.produce_p50_ms = 0.0
        for topic, settings in TOPICS.items():
            wire.create_topic(self._bootstrap, topic, 6, 3, {**SHORT_LIVED, "min.insync.replicas": 2, **settings})
        wire.create_topic(source.bootstrap, "mirrored", 1, 1, SHORT_LIVED)
        link = ["--create", "--link", "source", "--source", source.bootstrap, "--topics", "mirrored"]
        subprocess.run([PROGRAM, "links", "--bootstrap-server", self._bootstrap, *link], stdout=subprocess.DEVNULL, check=True)

    def produce(self) -> None:
        self.produce_p50_ms = wire.latency(self._bootstrap, "plain", 50, 2)["p50"]

    def compact(self) -> None:
        lines = "".join(f"{self._target.random.randrange(5000)}:{number:0100}\n" for number in range(2000))
        self._kcat("-P", "-t", "compacted", "-K:", text=lines)

    def transact(self) -> None:
        transactional_load.transact(self._bootstrap, "transactions", self._batch, 10, 2)

    def consume(self) -> None:
        """A group member, which is killed without leaving its group."""
        with contextlib.suppress(subprocess.TimeoutExpired):
            self._kcat("-G", "readers", "-X", "session.timeout.ms=6000", "plain", "compacted", "transactions",
                       seconds=self._target.random.uniform(10, 40))

    def churn_topics(self) -> None:
        topic = f"temporary-{self._target.random.randrange(20)}"
        with wire.connect(self._target.cluster.address(), TIMEOUT) as connection:
            if topic not in wire.metadata(connection)[1]:
                wire.create_topic(self._bootstrap, topic, 4, 3)
        wire.produce(self._bootstrap, topic, 64 << 10, 4096, 100, -1, 4, 1)
        wire.delete_topics(self._bootstrap, {topic})

    def tier(self) -> None:
        """Reads from the start of the log, which is in the store after the first minute."""
        wire.produce(self._bootstrap, "tiered", 256 << 10, 16384, 1024, -1, 2, 1)
        require(self._kcat("-C", "-t", "tiered", "-o", "beginning", "-e", "-f", "."), "the tiered topic has no records")

    def mirror(self) -> None:
        wire.produce(self._source.bootstrap, "mirrored", 64 << 10, 4096, 100, 1, 1, 1)
        leader = next(iter(wire.leaders(self._bootstrap, "mirrored")))
        before, self._mirrored = self._mirrored, wire.end_offsets(leader, "mirrored", [0])[0]
        require(self._mirrored > before, "the mirror has not advanced")

    def _kcat(self, *arguments: str, text: str = "", seconds: float = TIMEOUT) -> str:
        return subprocess.run(["kcat", "-b", self._bootstrap, "-q", *arguments], input=text, capture_output=True, text=True,
                              timeout=seconds, check=True).stdout
