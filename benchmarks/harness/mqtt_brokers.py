"""Starts the brokers of benchmarks/services/mqtt, and reads their CPU time, memory and message counts."""
import contextlib
import importlib
import json
import os
import shutil
import socket
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

launchers = importlib.import_module("launcher")
ports = importlib.import_module("free_port")
protocol = importlib.import_module("protocol")
waiting = importlib.import_module("waiting")

RABBITMQ = str(Path(os.environ.get("PEERS", Path(__file__).resolve().parents[3] / "shared" / "peers")) / "rabbitmq" / "run")
MQTT_DISTANCE, MANAGEMENT_DISTANCE = 300, 10
MESSAGES, SESSIONS = protocol.Partition("mqtt", 0), protocol.Partition("_actorbroker-mqtt-sessions", 0)
LATEST = -1
FLUSH_MODES = {"actorbroker": "os", "actorbroker-sync": "group-commit"}
QUEUE_TYPES = {"rabbitmq-classic": "classic", "rabbitmq-quorum": "quorum"}
NO_DELAY = {"mosquitto": "false", "mosquitto-nodelay": "true"}
NAMES = [*NO_DELAY, *QUEUE_TYPES, *FLUSH_MODES]


def cpu_seconds(pid: int) -> float:
    return time.clock_gettime(~pid << 3 | 2)


def require_listener(port: int) -> None:
    try:
        socket.create_connection(("127.0.0.1", port)).close()
    except OSError as error:
        raise waiting.NotYet(f"port {port} does not accept connections: {error}") from None


class Broker:
    def __init__(self, nodes: int) -> None:
        distances = [distance + index for distance in (0, 101, 201, MQTT_DISTANCE) for index in range(nodes)]
        self.port: int = ports.free_port(MANAGEMENT_DISTANCE, 20, 21, *distances)
        self.mqtt_ports = [self.port + MQTT_DISTANCE + index for index in range(nodes)]
        self.pids: list[int] = []

    def start(self, directory: str, cleanup: contextlib.ExitStack) -> None:
        raise NotImplementedError

    def count_messages(self) -> int:
        """Returns the number of messages that the broker has stored or, if it stores none, received."""
        raise NotImplementedError

    def cpu_seconds(self) -> float:
        return sum(map(cpu_seconds, self.pids))

    def written_bytes(self) -> int:
        """Returns the bytes that the processes have passed to write calls."""
        return sum(int(Path(f"/proc/{pid}/io").read_text().partition("wchar:")[2].split()[0]) for pid in self.pids)

    def resident_bytes(self) -> int:
        return sum(int(Path(f"/proc/{pid}/statm").read_text().split()[1]) for pid in self.pids) * os.sysconf("SC_PAGE_SIZE")


class ActorBroker(Broker):
    def __init__(self, flush_mode: str, nodes: int, settings: list[str]) -> None:
        super().__init__(nodes)
        self.settings = [f"mqtt.listener=127.0.0.1:{{port+{MQTT_DISTANCE}}}", f"topics.defaults.flush.mode={flush_mode}",
                         "console.enabled=false", *settings]
        self.nodes = [protocol.Broker(index + 1, f"127.0.0.1:{self.port + index}") for index in range(nodes)]

    def start(self, directory: str, cleanup: contextlib.ExitStack) -> None:
        launcher = launchers.Launcher(directory, self.port, len(self.nodes), self.settings)
        cleanup.callback(launcher.stop)
        launcher.start()
        self.pids = [launcher.pid(node.node) for node in self.nodes]
        for node in self.nodes:
            waiting.retry(lambda one: waiting.require(len(one.metadata().brokers) == len(self.nodes), "the cluster does not form"), node)

    def leader_of(self, partition: Any) -> int:
        return int(self.nodes[0].metadata(partition.topic).partitions[partition].leader)

    def count_messages(self) -> int:
        return int(self.nodes[self.leader_of(MESSAGES) - 1].list_offset(MESSAGES, LATEST))


class Mosquitto(Broker):
    """It has no persistence, and so acknowledges from memory."""

    def __init__(self, no_delay: str) -> None:
        super().__init__(1)
        self.no_delay = no_delay

    def start(self, directory: str, cleanup: contextlib.ExitStack) -> None:
        config = Path(directory, "mosquitto.conf")
        config.write_text(f"listener {self.mqtt_ports[0]} 127.0.0.1\nallow_anonymous true\nlog_type error\nsys_interval 1\n"
                          f"max_queued_messages 1000000\nmax_inflight_messages 1000\nset_tcp_nodelay {self.no_delay}\n")
        process = cleanup.enter_context(subprocess.Popen([shutil.which("mosquitto") or "/usr/sbin/mosquitto", "-c", config]))
        cleanup.callback(process.kill)
        self.pids = [process.pid]

    def count_messages(self) -> int:
        return int(subprocess.check_output(["mosquitto_sub", "-h", "127.0.0.1", "-p", str(self.mqtt_ports[0]), "-C", "1", "-W", "30",
                                            "-t", "$SYS/broker/publish/messages/received"]))


class RabbitMq(Broker):
    """A durable queue receives every message. Without it, RabbitMQ would discard them."""

    def __init__(self, queue_type: str) -> None:
        super().__init__(1)
        self.queue_type = queue_type

    def start(self, directory: str, cleanup: contextlib.ExitStack) -> None:
        cleanup.callback(launchers.Launcher(directory, self.port, script=RABBITMQ).stop)
        command = [RABBITMQ, "start", "--dir", directory, "--port", str(self.port), "--mqtt", str(self.mqtt_ports[0])]
        self.pids = [json.loads(subprocess.check_output(command).splitlines()[-1])["nodes"][0]["pid"]]
        self._manage("PUT", "queues/%2F/stored", {"durable": True, "arguments": {"x-queue-type": self.queue_type}})
        self._manage("POST", "bindings/%2F/e/amq.topic/q/stored", {"routing_key": "#"})

    def count_messages(self) -> int:
        return int(json.loads(self._manage("GET", "queues/%2F/stored")).get("messages", 0))

    def _manage(self, method: str, path: str, body: dict[str, Any] | None = None) -> bytes:
        headers = {"Authorization": "Basic Z3Vlc3Q6Z3Vlc3Q=", "Content-Type": "application/json"}  # guest:guest
        request = urllib.request.Request(f"http://127.0.0.1:{self.port + MANAGEMENT_DISTANCE}/api/{path}",
                                         json.dumps(body).encode() if body else None, headers, method=method)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
            return bytes(response.read())


@contextlib.contextmanager
def running(name: str, settings: list[str], nodes: int = 1) -> Iterator[Broker]:
    broker = (ActorBroker(FLUSH_MODES[name], nodes, settings) if name in FLUSH_MODES
              else RabbitMq(QUEUE_TYPES[name]) if name in QUEUE_TYPES else Mosquitto(NO_DELAY[name]))
    with tempfile.TemporaryDirectory(prefix="mqtt.") as directory, contextlib.ExitStack() as cleanup:
        broker.start(directory, cleanup)
        for port in broker.mqtt_ports:
            waiting.retry(require_listener, port)
        print(f"# {name}: process {' '.join(map(str, broker.pids))} in {directory}", flush=True)
        try:
            yield broker
        except BaseException:
            for log in sorted(Path(directory).glob("?.log")):
                print(f"# The end of {log.name}:", *log.read_text(errors="replace").splitlines()[-15:], sep="\n", flush=True)
            raise
