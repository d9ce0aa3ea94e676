"""Three nodes, each a broker and a voter, whose processes, disks, clocks and links a test controls."""
import json
import re
import shutil
import subprocess
from collections.abc import Callable, Iterable, Mapping, Sequence
from pathlib import Path
from typing import Concatenate

from faults import Faults
from free_port import free_port
from launcher import Launcher
from protocol import Broker, Coordinator, Metadata, Partition, Placement
from waiting import Failure, NotYet, P, T, require, retry

NODES = (1, 2, 3)
METADATA_JOURNAL = "__cluster_metadata-0"

# Periodic work runs often, so that a wrong decision shows within a test. Small internal logs keep a cluster cheap.
SETTINGS: dict[str, object] = {
    "log.retention.check.interval.ms": 500,
    "log.cleaner.backoff.ms": 500,
    "offsets.retention.check.interval.ms": 500,
    "replica.high.watermark.checkpoint.interval.ms": 500,
    "offsets.topic.num.partitions": 3,
    "transaction.state.log.num.partitions": 3,
    "storage.commit-log-bytes": "4MiB",
    "console.listener": "127.0.0.1:{port+300}",
}


def peers_of(node: int) -> list[int]:
    return [peer for peer in NODES if peer != node]


def led_by(node: int) -> list[int]:
    """Returns the replicas of a partition whose preferred leader is the node."""
    return [node, *peers_of(node)]


class NodeExited(Failure):
    def __init__(self, node: int, output: str) -> None:
        super().__init__(f"node {node} exited: {' | '.join(output.splitlines()[-2:])}")
        self.node, self.output = node, output


class Cluster:
    def __init__(self, directory: Path, program: str, settings: Mapping[str, object]) -> None:
        self.directory, self._program = directory, program
        self.faults = Faults(directory, program)
        port = free_port(1, 2, 101, 102, 103, 201, 202, 203, 300, 301, 302)
        files = {"connect.allowed-paths": directory / "files"}
        self._launcher = Launcher(str(directory), port, len(NODES), {**SETTINGS, **files, **settings}, env=self.faults.env)
        self._log_positions = dict.fromkeys(NODES, 0)
        self.running: list[int] = []
        self.avoided: set[int] = set()
        """The nodes that are not queried for metadata, because a fault may keep theirs outdated."""

    def launch(self) -> None:
        self._launcher.start()
        self.running = list(NODES)
        self.wait_in_sync()

    def close(self) -> None:
        self.kill(*(node for node in self.running if self._is_alive(node)))

    def start(self, *nodes: int) -> None:
        for node in nodes:
            self._log_positions[node] = self._log(node).stat().st_size
            self._launcher.restart(node)
            self.running = sorted({*self.running, node})

    def stop(self, *nodes: int) -> None:
        self._end(nodes, "TERM")

    def kill(self, *nodes: int) -> None:
        """Freezes the nodes first, so that none reacts to the loss of another."""
        for node in nodes:
            self._launcher.kill(node, "STOP")
        self._end(nodes, "KILL")

    def pause(self, node: int) -> None:
        self.avoided.add(node)
        self._launcher.kill(node, "STOP")

    def resume(self, node: int) -> None:
        self._launcher.kill(node, "CONT")

    def isolate(self, node: int) -> None:
        """Cuts the node off from its peers, but not from clients."""
        self.avoided.add(node)
        self.faults.isolate(node, range(self._launcher.port + 101, self._launcher.port + 204))

    def reconnect(self, node: int) -> None:
        self.faults.clear(node)
        self.avoided.discard(node)
        self.wait_in_sync()

    def http_address(self, node: int) -> tuple[str, int]:
        return "127.0.0.1", self._launcher.port + 299 + node

    def data(self, node: int, name: object = "") -> Path:
        """Returns the node's log directory, or the file or partition of that name in it."""
        return Path(self._launcher.data(node), str(name))

    def snapshot(self, node: int) -> Path:
        """Copies a running node's directory as of one instant, as a volume snapshot does."""
        copy = self.directory / f"snapshot-{node}"
        self._launcher.kill(node, "STOP")
        retry(lambda: require(self._state(node)[0] == "T", f"node {node} is not paused"))
        shutil.copytree(self.data(node), copy, ignore=shutil.ignore_patterns(".actorbroker_status"))
        self._launcher.kill(node, "CONT")
        return copy

    def restore(self, node: int, snapshot: Path) -> None:
        shutil.rmtree(self.data(node))
        snapshot.rename(self.data(node))

    def accept_loss(self, node: int) -> None:
        """Lets a restored node complete a majority of the controllers."""
        subprocess.run([self._program, "storage", "accept-loss", "--data-dir", self.data(node)], check=True, capture_output=True)

    def output(self, node: int) -> str:
        return self._log(node).read_text(errors="replace")

    def broker(self, node: int) -> Broker:
        return Broker(node, self._launcher.address(node))

    def any_broker(self) -> Broker:
        self._check_processes()
        return self.broker(self._queried()[0])

    def metadata(self) -> Metadata:
        return self.any_broker().metadata()

    def placement(self, partition: Partition) -> Placement:
        partitions = self.any_broker().metadata(partition.topic).partitions
        require(partition in partitions, f"{partition} is not in the metadata")
        return partitions[partition]

    def leader(self, partition: Partition) -> Broker:
        node = self.placement(partition).leader
        require(node > 0, f"{partition} has no leader")
        return self.broker(node)

    def call_leader(self, request: Callable[Concatenate[Broker, Partition, P], T], partition: Partition,
                    *args: P.args, **kwargs: P.kwargs) -> T:
        """Sends a request to the partition's current leader until it succeeds."""
        return retry(lambda: request(self.leader(partition), partition, *args, **kwargs))

    def call_coordinator(self, request: Callable[Concatenate[Broker, str, P], T], kind: Coordinator, key: str,
                         *args: P.args, **kwargs: P.kwargs) -> T:
        """Sends a request to the current coordinator of a group or a transactional id until it succeeds."""
        return retry(lambda: request(self.broker(self.any_broker().find_coordinator(kind, key)), key, *args, **kwargs))

    def active_controller(self) -> int:
        def describe() -> int:
            result = self._command("quorum", "--json")
            require(result.returncode == 0, f"failed to describe the quorum: {result.stderr.strip()}")
            node: int = json.loads(result.stdout)["leaderId"]
            require(node in NODES, "there is no active controller")
            return node
        return retry(describe)

    def create_topic(self, topic: str, replicas: Sequence[Sequence[int]], configs: Mapping[str, object] | None = None) -> list[Partition]:
        """Creates a topic with the given replicas for each partition, and by default with min.insync.replicas=2."""
        retry(lambda: self.any_broker().create_topic(topic, replicas, {"min.insync.replicas": 2, **(configs or {})}))
        partitions = [Partition(topic, number) for number in range(len(replicas))]
        retry(lambda: [self.leader(partition).fetch(partition, 0, 1) for partition in partitions])
        return partitions

    def wait_in_sync(self) -> None:
        """Waits until every running node reports that all running replicas are in sync."""
        def check() -> None:
            self._check_processes()
            for node in self.running:
                metadata = self.broker(node).metadata()
                require(metadata.brokers == set(self.running), f"node {node} lists the brokers {sorted(metadata.brokers)}")
                behind = [f"{partition} (leader {placement.leader}, ISR {sorted(placement.isr)})"
                          for partition, placement in metadata.partitions.items()
                          if placement.leader < 0 or placement.isr != set(placement.replicas) & set(self.running)]
                require(not behind, f"{len(behind)} partitions are not in sync: {', '.join(behind[:4])}")
        retry(check)

    def move_leaders(self, leaders: Mapping[Partition, int]) -> None:
        """Makes each node the preferred and the current leader of its partitions, which must be on all nodes."""
        def move() -> None:
            current = self.metadata().partitions
            require(leaders.keys() <= current.keys(), "some partitions are not in the metadata")
            reordered = {partition: led_by(node) for partition, node in leaders.items() if current[partition].replicas[0] != node}
            pending = [partition for partition, node in leaders.items() if current[partition].leader != node]
            if reordered:
                self.any_broker().reorder_replicas(reordered)
            if pending:
                self.any_broker().elect_preferred_leaders(pending)
                raise NotYet(f"node {leaders[pending[0]]} does not become the leader of {pending[0]}: {current[pending[0]]}")
        retry(move)

    def lead_everything(self, node: int) -> None:
        self.wait_in_sync()
        self.move_leaders(dict.fromkeys(retry(self.metadata).partitions, node))

    def wait_for_diagnosis(self, node: int, cause: str) -> None:
        """Waits for a finding of `actorbroker doctor` that names the node and matches the regular expression `cause`."""
        def diagnose() -> None:
            findings = re.findall(r"^(?:PROBLEM|WARNING) +(.*)", self._command("doctor", "--watch-ms", "0").stdout, re.MULTILINE)
            named = [finding for finding in findings if re.search(rf"\b(node|broker) {node}\b", finding, re.IGNORECASE)]
            require(any(re.search(cause, finding) for finding in named), f"doctor does not report node {node}'s {cause}: {findings}")
        retry(diagnose)

    def _queried(self) -> list[int]:
        return [node for node in self.running if node not in self.avoided]

    def _command(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        bootstrap = ",".join(map(self._launcher.address, self._queried()))
        try:
            command = [self._program, *arguments, "--bootstrap-server", bootstrap]
            return subprocess.run(command, capture_output=True, text=True, timeout=45, check=False)
        except subprocess.TimeoutExpired:
            raise NotYet(f"actorbroker {arguments[0]} did not finish") from None

    def _end(self, nodes: Iterable[int], signal: str) -> None:
        ending = list(nodes)
        for node in ending:
            self._launcher.kill(node, signal)
        retry(lambda: require(not any(map(self._is_alive, ending)), f"one of the nodes {ending} does not exit on SIG{signal}"))
        self.running = [node for node in self.running if node not in ending]

    def _check_processes(self) -> None:
        for node in self.running:
            if not self._is_alive(node):
                raise NodeExited(node, self._log(node).read_bytes()[self._log_positions[node]:].decode(errors="replace"))

    def _log(self, node: int) -> Path:
        return self.directory / f"{node}.log"

    def _is_alive(self, node: int) -> bool:
        """A zombie holds its files until its last thread has exited."""
        state, threads = self._state(node)
        return state != "Z" or threads > 1

    def _state(self, node: int) -> tuple[str, int]:
        try:
            fields = Path(f"/proc/{self._launcher.pid(node)}/stat").read_text().rpartition(") ")[2].split()
        except OSError:
            return "Z", 0
        return fields[0], int(fields[17])
