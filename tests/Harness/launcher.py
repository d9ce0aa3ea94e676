"""Starts and stops clusters for the Python tests and benchmarks. Launcher.cs is the C# equivalent."""
import json
import os
import subprocess
from collections.abc import Iterable, Mapping
from typing import TypedDict

LOCAL_CLUSTER = os.path.realpath(os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "..", "deploy", "local-cluster"))


def is_running(pid: int) -> bool:
    """A process whose first thread is a zombie may still have other threads, and its files, for a moment."""
    try:
        with open(f"/proc/{pid}/stat") as stat:
            return stat.read().rsplit(")", 1)[1].split()[0] != "Z" or len(os.listdir(f"/proc/{pid}/task")) > 1
    except OSError:
        return False


class NodeProcess(TypedDict):
    id: int
    pid: int
    port: int


class Launcher:
    """The nodes in one directory, run by deploy/local-cluster or by another script with the same commands."""

    def __init__(self, directory: str, port: int, nodes: int = 1, settings: Mapping[str, object] | Iterable[str] = (), *,
                 script: str = LOCAL_CLUSTER, env: Mapping[str, str] | None = None, max_open_files: int | None = None) -> None:
        self.dir, self.port, self.nodes, self.settings = directory, port, nodes, settings
        self.script, self.env, self.max_open_files = script, env, max_open_files
        self.processes: list[NodeProcess] = []
        self.bootstrap = ",".join(self.address(node) for node in range(1, self.nodes + 1))

    @property
    def is_ours(self) -> bool:
        return self.script.endswith("local-cluster")

    def address(self, node: int = 1) -> str:
        return f"127.0.0.1:{self.port + node - 1}"

    def data(self, node: int = 1) -> str:
        return os.path.join(self.dir, f"data-{node}")

    def pid(self, node: int = 1) -> int:
        return next(process["pid"] for process in self.processes if process["id"] == node)

    def start(self) -> None:
        """Spawns the nodes, without waiting until they serve clients."""
        self._spawn("start", "--nodes", str(self.nodes), "--port", str(self.port), *self._sets())

    def add(self, node: int, *configs: str) -> None:
        """Spawns one node on this launcher's port, with only its settings and the configuration files."""
        files = [word for config in configs for word in ("--config", config)]
        self._spawn("add", "--node", str(node), "--port", str(self.port), *files, *self._sets())

    def restart(self, node: int = 1) -> None:
        self._spawn("restart", "--node", str(node))

    def kill(self, node: int = 1, signal: str = "KILL") -> None:
        self._run("kill", "--node", str(node), "--signal", signal)

    def stop(self) -> None:
        """Stops all nodes and keeps their data."""
        self._run("stop")

    def _sets(self) -> list[str]:
        settings = [f"{key}={value}" for key, value in self.settings.items()] if isinstance(self.settings, Mapping) else self.settings
        return [word for setting in settings for word in ("--set", setting)]

    def _spawn(self, verb: str, *arguments: str) -> None:
        self.processes = json.loads(self._run(verb, *arguments).splitlines()[-1])["nodes"]

    def _run(self, verb: str, *arguments: str) -> str:
        command = [self.script, verb, "--dir", self.dir, *arguments]
        if self.max_open_files:
            command = ["bash", "-c", f'ulimit -n {self.max_open_files}; exec "$@"', "bash", *command]
        return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, env=self.env).stdout
