"""Nodes with their own HOCON files, and the commands that the checks run against them."""
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path

from free_port import free_port
from launcher import Launcher, is_running

PROGRAM, EARLIER = os.environ["ACTORBROKER"], os.environ["EARLIER"]
CLUSTER_PORT, LINK_PORT, CONSOLE_PORT = 10, 20, 30
MAX_NODES = 5


def eventually(probe, seconds):
    deadline = time.monotonic() + seconds
    while not (result := probe()) and time.monotonic() < deadline:
        time.sleep(0.05)
    return result


class Node:
    def __init__(self, cluster, number, settings):
        self.cluster, self.number = cluster, number
        self.port = cluster.port + number - 1
        self.launcher = Launcher(str(cluster.directory / f"node-{number}"), self.port, settings=settings)
        self.data = self.launcher.data(number)
        self.skipped = 0

    def start(self, program, files, variables):
        self.launcher.env = os.environ | {"ACTORBROKER": program} | variables
        self.launcher.add(self.number, *files)
        return self

    def restart(self, program=PROGRAM):
        self.stop()
        self.skipped = len(self.log) + self.skipped
        self.launcher.env = self.launcher.env | {"ACTORBROKER": program}
        self.launcher.restart(self.number)
        return self

    @property
    def log(self):
        """The log of the current process."""
        return Path(self.launcher.dir, f"{self.number}.log").read_text(errors="replace")[self.skipped:]

    @property
    def complaints(self):
        return "\n".join(line for line in self.log.splitlines() if not re.match(r"\S+ (info|debug) ", line))

    @property
    def is_running(self):
        return is_running(self.launcher.pid(self.number))

    def outcome(self, seconds=60):
        eventually(lambda: "ms after its start" in self.log or not self.is_running, seconds)
        return "exits" if not self.is_running else "serves" if "ms after its start" in self.log else "hangs"

    def ready(self):
        assert self.outcome() == "serves", f"node {self.number} does not serve: {self.log[-1500:]}"
        return self

    def stop(self):
        if self.is_running:
            self.launcher.kill(self.number, "TERM")
            assert eventually(lambda: not self.is_running, 60), f"node {self.number} does not stop: {self.log[-800:]}"


class Cluster:
    """A directory with nodes, which are killed at the end of a with block. Without voters, a node is standalone."""

    def __init__(self, voters):
        self.voters, self.nodes = voters, []
        self.directory = Path(tempfile.mkdtemp(prefix="settings-"))
        offsets = (0, CLUSTER_PORT, LINK_PORT, CONSOLE_PORT)
        self.port = free_port(*(offset + index for offset in offsets for index in range(MAX_NODES if voters > 1 else 1)))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for node in self.nodes:
            if node.is_running:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(node.launcher.pid(node.number), signal.SIGKILL)
                eventually(lambda node=node: not node.is_running, 10)
        shutil.rmtree(self.directory)

    def write(self, name, text):
        (self.directory / name).write_text(text)
        return str(self.directory / name)

    def add(self, number, *files, settings=(), program=PROGRAM, variables=None):
        port = self.port + number - 1
        own = [f"console.listener=127.0.0.1:{port + CONSOLE_PORT}", "group.initial.rebalance.delay.ms=0", "offsets.topic.num.partitions=1"]
        if self.voters:
            voters = ",".join(f"{index + 1}@127.0.0.1:{self.port + index + CLUSTER_PORT}" for index in range(self.voters))
            own += [f"cluster.voters={voters}", f"cluster.listener=127.0.0.1:{port + CLUSTER_PORT}",
                    f"cluster.links.listener=127.0.0.1:{port + LINK_PORT}", "cluster.cookie=" + "settings-suite-" * 3]
        self.nodes.append(Node(self, number, [*own, *settings]).start(program, files, variables or {}))
        return self.nodes[-1]

    def start(self, *files, **options):
        """Starts all voters, or the standalone node."""
        return [self.add(number, *files, **options) for number in range(1, max(self.voters, 1) + 1)]

    def run(self, *arguments, node=1, text=""):
        command = [PROGRAM, *arguments, "--bootstrap-server", f"127.0.0.1:{self.port + node - 1}"]
        return subprocess.run(command, input=text, capture_output=True, text=True, timeout=120, cwd=self.directory, check=False)

    def output(self, *arguments, **options):
        done = self.run(*arguments, **options)
        assert done.returncode == 0, f"{' '.join(arguments)}: {done.stdout[-500:]}{done.stderr[-500:]}"
        return done.stdout

    def settings(self, node, through=1):
        """Returns a node's effective settings by name."""
        report, = json.loads(self.output("configs", "show", str(node), "--all", "--json", node=through))
        return {setting["name"]: setting for setting in report["settings"]}

    def accepts_record(self):
        """A replica exists only if the controller and sharding work."""
        command = ["kcat", "-P", "-b", f"127.0.0.1:{self.port}", "-t", "probe", "-p", "0", "-X", "message.timeout.ms=30000",
                   "-X", "topic.metadata.refresh.fast.interval.ms=20"]
        return subprocess.run(command, input=b"record\n", capture_output=True, timeout=60, check=False).returncode == 0
