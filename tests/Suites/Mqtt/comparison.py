"""Plays the same random sequences on ActorBroker and on Mosquitto, and connects the two with a bridge.

The sequences run concurrently under separate topic prefixes, and share each restart.
"""
import contextlib
import difflib
import getpass
import operator
import resource
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from free_port import free_port
from launcher import Launcher, is_running
from packets import Connection, Message
from protocol import Broker, Partition
from sequences import Client, Sequence
from waiting import require, retry

MOSQUITTO = shutil.which("mosquitto") or "/usr/sbin/mosquitto"
OURS, THEIRS = 310, 320
"""The distances of the MQTT ports from the Kafka port."""
SIGNALS = ["KILL", "TERM"]
STEPS, THREADS = 14, 64
EARLIEST, LATEST = -2, -1

# The small window makes messages wait, and retention deletes them before each restart.
SETTINGS = {"mqtt.listener": f"127.0.0.1:{{port+{OURS}}}", "mqtt.max-in-flight": 2, "console.enabled": "false",
            "log.retention.ms": 1000, "log.retention.check.interval.ms": 500}


def probe(port: int) -> None:
    with Connection(port) as connection:
        connection.connect("probe")


class Mosquitto:
    def __init__(self, directory: str, port: int) -> None:
        self.directory, self.port = directory, port
        self.process: subprocess.Popen[bytes] | None = None

    def restart(self, *settings: str) -> None:
        self.stop()
        config = Path(self.directory, "mosquitto.conf")
        config.write_text("\n".join([f"listener {self.port} 127.0.0.1", f"user {getpass.getuser()}", "allow_anonymous true",
                                     "log_dest none", "set_tcp_nodelay true", "max_inflight_messages 1000", "persistence true",
                                     f"persistence_location {self.directory}/", *settings, ""]))
        self.process = subprocess.Popen([MOSQUITTO, "-c", config])
        retry(probe, self.port)

    def stop(self) -> None:
        if self.process:
            self.process.terminate()
            self.process.wait()


def restart_node(launcher: Launcher, signal: str) -> None:
    broker, messages = Broker(1, launcher.address()), Partition("mqtt", 0)
    retry(lambda: require(broker.list_offset(messages, EARLIEST) == broker.list_offset(messages, LATEST), "retention leaves records"))
    launcher.kill(signal=signal)
    retry(lambda: require(not is_running(launcher.pid()), "the node does not exit"))
    launcher.restart()


def play(seeds: range, port: int, restart: Callable[[str], None]) -> list[Sequence]:
    sequences = [Sequence(seed, port) for seed in seeds]
    for signal in [*SIGNALS, None]:
        retry(probe, port)
        with ThreadPoolExecutor(THREADS) as pool:
            list(pool.map(operator.methodcaller("play", STEPS, is_last=signal is None), sequences))
        if signal:
            restart(signal)
        for sequence in sequences:
            sequence.lose_connections()
    return sequences


def agree(ours: Sequence, theirs: Sequence, evidence: Path) -> bool:
    lines = [f"{name} failed: {one.failure}" for name, one in [("ActorBroker", ours), ("Mosquitto", theirs)] if one.failure]
    lines += difflib.unified_diff(theirs.observations(), ours.observations(), "Mosquitto", "ActorBroker", lineterm="")
    lines += [f"only Mosquitto has delivered {message}" for message in sorted(theirs.received() - ours.received())]
    if lines:
        evidence.mkdir(parents=True, exist_ok=True)
        (evidence / ours.prefix).write_text("\n".join([*ours.actions, *lines, ""]))
        print(f"a sequence differs: {evidence / ours.prefix}", flush=True)
    return not lines


def check_bridge(port: int, edge: Mosquitto) -> bool:
    """A bridge with default settings reports its state, causes no echo, and passes the retain flag on."""
    center, device = Client("center", 4), Client("device", 4)
    center.connect(port, is_persistent=False)
    center.subscribe("$SYS/broker/connection/+/state", 1)
    center.subscribe("farm/up", 1)
    edge.restart("connection center", f"address 127.0.0.1:{port}", "topic farm/# both 1")
    center.wait(lambda packet: packet.message and packet.message.payload == "1")
    device.connect(edge.port, is_persistent=False)
    device.subscribe("farm/#", 0)
    device.publish(Message("farm/up", "reading", 1))
    center.wait(lambda packet: packet.message and packet.message.payload == "reading")
    center.publish(Message("farm/down", "setting", 1, retain=True))
    device.wait(lambda packet: packet.message and packet.message.payload == "setting")
    device.subscribe("farm/down", 0)
    device.drain()
    received = [packet.message.payload for packet in device.deliveries[:-1]]
    print(f"a device behind a bridge has received {received}", flush=True)
    return received == ["reading", "setting", "setting"]


def run(seeds: range, evidence: Path) -> tuple[int, int]:
    """Returns the numbers of passed and failed checks. `evidence` gets the actions and differences of each failed sequence."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    shutil.rmtree(evidence, ignore_errors=True)
    with tempfile.TemporaryDirectory(prefix="mqtt.") as directory, contextlib.ExitStack() as cleanup:
        port = free_port(0, 101, 201, OURS, THEIRS)
        launcher, mosquitto = Launcher(directory, port, 1, SETTINGS), Mosquitto(directory, port + THEIRS)
        cleanup.callback(launcher.stop)
        cleanup.callback(mosquitto.stop)
        launcher.start()
        mosquitto.restart()
        theirs = play(seeds, port + THEIRS, lambda _: mosquitto.restart())
        ours = play(seeds, port + OURS, lambda signal: restart_node(launcher, signal))
        print(f"compared {sum(len(one.observations()) for one in ours):,} responses and deliveries", flush=True)
        results = [agree(*pair, evidence) for pair in zip(ours, theirs, strict=True)]
        results.append(check_bridge(port + OURS, mosquitto))
    return results.count(True), results.count(False)
