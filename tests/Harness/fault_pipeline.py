"""What a pipeline in tests/Suites/Connectors/pipelines implements, and the cluster that it runs on."""
import json
import socket
import subprocess
import time
from abc import ABC, abstractmethod
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from fault_servers import PROGRAM, S3, TIMEOUT_SECONDS, Node, Process, request, wait_for

STARTED = time.monotonic()

# Records the result of a check, which has passed if the list of problems is empty.
Report = Callable[[str, list[Any]], None]


def progress(text: str) -> None:
    print(f"{time.monotonic() - STARTED:7.1f} s  {text}\n", end="", flush=True)


def restart(*servers: Process | Node) -> None:
    """Starts the servers that are not running, and waits until all are ready."""
    for server in servers:
        server.start()
    for server in servers:
        wait_for(f"{server.name} to start", server.is_ready)


class Anomaly(Exception):
    """The product has broken a promise, as opposed to taking too long."""


@dataclass
class Broker:
    port: int
    http: int

    @property
    def is_running(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.http)) == 0


class Cluster:
    """The fault harness's brokers, and the object store."""

    #: The transactions per second in each pipeline, each with several changes.
    rate = 20

    def __init__(self, directory: Path, brokers: list[Broker], is_short: bool) -> None:
        self.directory, self.brokers, self.is_short = directory, brokers, is_short
        self.s3: S3 | None = None

    @property
    def bootstrap(self) -> str:
        return ",".join(f"127.0.0.1:{broker.port}" for broker in self.brokers)

    def use_s3(self) -> S3:
        """Returns the object store, which has the bucket S3.BUCKET once it runs. Call this in a pipeline's constructor."""
        self.s3 = self.s3 or S3(self.directory)
        return self.s3

    def connect(self, method: str, path: str, body: Any = None) -> Any:
        """Calls Connect's REST API, and returns the parsed response."""
        broker = next((broker for broker in self.brokers if broker.is_running), self.brokers[0])
        return json.loads(request(broker.http, method, f"/connect{path}", None if body is None else json.dumps(body)) or "null")

    def configure(self, name: str, config: dict[str, str]) -> None:
        wait_for(f"connector {name}", partial(self.connect, "PUT", f"/connectors/{name}/config", config))

    def verify(self, arguments: list[str]) -> tuple[int, Any]:
        """Runs `connectors verify`, and returns its exit code and its result."""
        url = f"http://127.0.0.1:{self.brokers[0].http}/connect"
        done = subprocess.run([PROGRAM, "connectors", "verify", *arguments, "--json", "--wait-seconds", str(TIMEOUT_SECONDS),
                               "--connect-url", url, "-b", self.bootstrap], capture_output=True, text=True, check=False)
        return done.returncode, json.loads(done.stdout or "null") or {"error": done.stderr}

    def tasks_of(self, name: str) -> Any:
        return self.connect("GET", f"/connectors/{name}/status")["tasks"]

    def wait_for_failure(self, name: str, text: str) -> Any:
        """Returns the status of a connector's task, once it has failed with a trace that contains a text."""
        return wait_for(f"{name} to fail with '{text}'", lambda: next(
            (task for task in self.tasks_of(name) if task["state"] == "FAILED" and text in task["trace"]), None))


class Pipeline(ABC):
    """Servers, a load and connectors. Each file in tests/Suites/Connectors/pipelines defines one subclass.

    Each pipeline runs by itself, on a new cluster."""

    #: The number of tasks of all its connectors.
    tasks: int

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        #: The run starts these before prepare(), checks that none has exited by itself, and closes them in reverse order.
        self.servers: list[Process] = []

    @abstractmethod
    def prepare(self) -> None:
        """Creates the tables, and starts the load."""

    @abstractmethod
    def connectors(self) -> dict[str, dict[str, str]]:
        """Returns each connector's settings by its name. The run also pauses and resumes these connectors."""

    @abstractmethod
    def wait_for_flow(self) -> None:
        """Waits until a new change has passed through the whole pipeline."""

    def faults(self) -> dict[str, Callable[[], None]]:
        """Returns its own faults by name. Each one also removes its cause."""
        return {}

    def verifications(self) -> list[list[str]]:
        """Returns the arguments of each `connectors verify` that must find no difference, both under load and after it."""
        return []

    @abstractmethod
    def stop_load(self) -> None:
        """Stops the load. It is also called after a failure, perhaps before prepare() or for a second time."""

    @abstractmethod
    def check(self, report: Report) -> None:
        """Compares the ends of the pipeline, after stop_load() and wait_for_flow()."""
