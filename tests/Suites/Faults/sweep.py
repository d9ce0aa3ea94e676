"""Damages every kind of file in one node's directory in every way, and restarts that node and all nodes.

A round damages one file of each partition, and some files of the node and its metadata journal. It prefers the combinations
of kind, damage and role that have been tried least. The node leads half of the partitions when it stops.
"""
import re
import shutil
from collections import Counter
from collections.abc import Sequence
from functools import partial
from itertools import groupby

import replicas
from cluster import NODES, Cluster, NodeExited, led_by, peers_of
from damage import DAMAGES, Damage, is_applicable
from file_kinds import StoredFile, list_files
from ledger import ONE_BATCH, WHOLE_LOG, GroupOffsets, append_to_all, create_ledgers, run_transactions
from trial import Scenario, Trial
from waiting import DeadlineExceeded, Failure, expect, retry

PARTITIONS_PER_TOPIC = 10
ROUNDS, SHORT_ROUNDS = 8, 1
SMALL_SEGMENTS = {"segment.bytes": 1536, "index.interval.bytes": 256}
SETTINGS = {
    "cluster.quorum.snapshot-max-records": 500,
    "log.flush.offset.checkpoint.interval.ms": 1000,
    "log.segment.delete.delay.ms": 100,
}


class Workload:
    """Plain, compacted and transactional topics with several segments, deleted records, and committed offsets."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster, self._writes = cluster, 0
        layout = [led_by(NODES[number % len(NODES)]) for number in range(PARTITIONS_PER_TOPIC)]
        compaction = {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": 0}
        self._plain = create_ledgers(cluster, "plain", layout, SMALL_SEGMENTS)
        self._compacted = create_ledgers(cluster, "compacted", layout, {**SMALL_SEGMENTS, **compaction})
        self._transactional = create_ledgers(cluster, "transactional", layout, SMALL_SEGMENTS)
        self._offsets = GroupOffsets(cluster, self._plain[0].partition)
        self.ledgers = self._plain + self._compacted + self._transactional
        for _ in range(4):
            self.write()

    def write(self) -> None:
        self._writes += 1
        append_to_all(self._plain, 6)
        for ledger in self._plain[:PARTITIONS_PER_TOPIC // 2]:
            ledger.delete_before(sorted(offset for offset in ledger.acknowledged if offset >= ledger.start_offset)[2])
        for ledger in self._compacted:
            ledger.append(keys=[b"kept-%d" % self._writes, b"removed-%d" % self._writes])
            ledger.append(3, keys=[b"replaced", b"also replaced"])
            ledger.append_tombstone(b"removed-%d" % self._writes)
        run_transactions(self._cluster, f"writer-{self._writes % 3}", self._transactional, commits=(False, True, False, True))
        self._offsets.commit()

    def verify(self, fetch_sizes: Sequence[int]) -> None:
        """Reports all partitions that are wrong, but stops at one that is unavailable, because each would wait for its deadline."""
        failures = []
        for ledger in self.ledgers:
            try:
                for fetch_bytes in fetch_sizes:
                    ledger.verify(fetch_bytes)
                if ledger in self._plain and ONE_BATCH in fetch_sizes:
                    ledger.verify_timestamps()
            except Failure as failure:
                failures.append(str(failure))
                if isinstance(failure, (DeadlineExceeded, NodeExited)):
                    break
        expect(not failures, "; ".join(failures))
        self._offsets.verify()


class Sweep:
    def __init__(self, trial: Trial, on_controller: bool, kills: bool) -> None:
        self._trial, self._cluster, self._on_controller = trial, trial.cluster, on_controller
        self._end = trial.cluster.kill if kills else trial.cluster.stop
        self._workload = Workload(trial.cluster)
        self._attempts: Counter[tuple[str, Damage, str]] = Counter()
        self._damaged: list[tuple[StoredFile, str]] = []

    def run(self) -> None:
        rounds = SHORT_ROUNDS if self._trial.is_short else ROUNDS
        all_stop_first = self._trial.random.random() < 0.5
        for number in range(rounds):
            node = self._trial.choose_node(self._on_controller)
            self._trial.note(f"round {number}: node {node}, while {'all nodes are' if all_stop_first else 'only it is'} down")
            try:
                self._round(node, all_stop_first)
            except Failure as failure:
                raise Failure(f"round {number}, node {node}: {failure}{self._related_damage(str(failure))}") from None
            all_stop_first = not all_stop_first
        self._trial.note(f"covered {len(self._attempts)} combinations of kind, damage and role")

    def _round(self, node: int, all_stop_first: bool) -> None:
        cluster = self._cluster
        self._damaged.clear()
        leaders = {partition: node if self._trial.random.random() < 0.5 else self._trial.random.choice(peers_of(node))
                   for partition in sorted(retry(cluster.metadata).partitions)}
        cluster.move_leaders(leaders)
        self._workload.write()
        cluster.wait_in_sync()

        first, second = (NODES, (node,)) if all_stop_first else ((node,), NODES)
        self._end(*first)
        self._damage(node, {str(partition) for partition, leader in leaders.items() if leader == node})
        self._start(node, first)
        self._workload.verify([WHOLE_LOG])
        cluster.lead_everything(node)
        self._workload.verify(self._trial.random.sample([ONE_BATCH, WHOLE_LOG], 2))

        self._end(*second)
        self._start(node, second)
        self._workload.verify([WHOLE_LOG])
        replicas.wait_until_equal(cluster, self._workload.ledgers)

    def _damage(self, node: int, led: set[str]) -> None:
        files = list_files(self._cluster.data(node))
        for partition, members in groupby([file for file in files if file.partition], lambda file: file.partition):
            self._damage_one(list(members), "leader" if partition in led else "follower")

        # Half of the kinds in each round, so that one damaged file does not always hide another.
        node_files = [file for file in files if not file.partition]
        for _ in range((len({file.kind for file in node_files}) + 1) // 2):
            kind = self._damage_one(node_files, "node")

            # Without its copy, a changed cluster id cannot be told from another cluster's directory, and the node rightly stays out.
            spared = {"meta.properties", "meta.properties.tmp"} if kind.startswith("meta.properties") else {kind}
            node_files = [file for file in node_files if file.kind not in spared and file.path.exists()]

    def _damage_one(self, files: Sequence[StoredFile], role: str) -> str:
        """Applies the least tried combination that is possible, and returns the kind of the file."""
        options = [(file, damage) for file in files for damage in DAMAGES if is_applicable(damage, file.path)]
        self._trial.random.shuffle(options)
        file, damage = min(options, key=lambda option: self._attempts[option[0].kind, option[1], role])
        self._attempts[file.kind, damage, role] += 1
        description = f"{file.path.parent.name}/{file.path.name}: {damage(file.path, self._trial.random)}"
        self._damaged.append((file, description))
        self._trial.note(f"  {role:8} {description}")
        return file.kind

    def _start(self, node: int, nodes: Sequence[int]) -> None:
        """Starts the nodes. The damaged node may reject its directory, if it names the file and a remedy."""
        self._cluster.start(*nodes)
        remedied: set[StoredFile] = set()
        while True:
            try:
                return self._cluster.wait_in_sync()
            except NodeExited as exit:
                message = "\n".join(exit.output.splitlines()[-3:])
                file = next((file for file, _ in self._damaged if file not in remedied and str(file.path) in message), None)
                if exit.node != node or file is None:
                    raise
                self._apply_remedy(node, file, message)
                remedied.add(file)
                self._cluster.start(node)

    def _apply_remedy(self, node: int, file: StoredFile, message: str) -> None:
        self._trial.note(f"  rejected: {message}")
        if re.search(r"(delete|remove) (the|this) file", message, re.IGNORECASE):
            file.path.unlink()
        elif re.search(r"(empty|delete|remove) the (log |data )?directory", message, re.IGNORECASE):
            shutil.rmtree(self._cluster.data(node))
        else:
            raise Failure(f"node {node} rejects {file.path.name} without a remedy that the sweep knows: {message}")

    def _related_damage(self, failure: str) -> str:
        """Describes the damage to the partitions that a failure names. steps.log has the rest."""
        related = [description for file, description in self._damaged if file.partition and re.search(rf"\b{file.partition}\b", failure)]
        return f" [{'; '.join(related)}]" if related else ""


def sweep(trial: Trial, on_controller: bool, kills: bool) -> None:
    Sweep(trial, on_controller, kills).run()


SCENARIOS = [
    Scenario("sweep-voter-stopped", partial(sweep, on_controller=False, kills=False), SETTINGS, in_short_run=True),
    Scenario("sweep-voter-killed", partial(sweep, on_controller=False, kills=True), SETTINGS),
    Scenario("sweep-controller-stopped", partial(sweep, on_controller=True, kills=False), SETTINGS),
    Scenario("sweep-controller-killed", partial(sweep, on_controller=True, kills=True), SETTINGS, in_short_run=True),
]
