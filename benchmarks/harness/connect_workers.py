"""Starts Connect workers for benchmarks, each in its own process, and reads their CPU time and memory."""
import contextlib
import importlib
import json
import os
import subprocess
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

harness = importlib.import_module("beside_kafka")  # The module is untyped.
PROGRAM = os.environ.get("ACTORBROKER", str(Path(__file__).resolve().parents[2] / "artifacts/actorbroker/actorbroker"))
JSON_CONVERTER = "org.apache.kafka.connect.json.JsonConverter"
TIMEOUT_SECONDS = 120
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def call(method: str, url: str, body: object = None) -> Any:
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, data, {"Content-Type": "application/json"} if data else {}, method=method)
    with OPENER.open(request, timeout=TIMEOUT_SECONDS) as response:
        return json.loads(response.read() or "null")


@dataclass
class Worker:
    process: subprocess.Popen[bytes]
    url: str
    log: Path

    def cpu_seconds(self) -> float:
        """Returns the user and system time of all threads, from the process's CPU clock."""
        return time.clock_gettime(~self.process.pid << 3 | 2)

    def peak_rss_mib(self) -> float:
        return int(Path(f"/proc/{self.process.pid}/status").read_text().split("VmHWM:")[1].split()[0]) / 1024

    def wait_for(self, what: str, condition: Callable[[], bool]) -> None:
        """Polls a condition, and exits with the end of the worker's log if it does not come true."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not condition():
            if self.process.poll() is not None or time.monotonic() > deadline:
                sys.exit(f"Gave up waiting for {what}. The worker's log ends with:\n{self.log.read_text()[-3000:]}")
            time.sleep(0.05)

    def request(self, method: str, path: str, body: object = None) -> None:
        """Sends a request, and repeats it while the worker starts or rebalances."""
        def attempt() -> bool:
            try:
                call(method, self.url + path, body)
            except OSError as error:
                if isinstance(error, urllib.error.HTTPError) and error.code not in (404, 409, 503):
                    sys.exit(f"{method} {path}: {error.read().decode()}\n{self.log.read_text()[-3000:]}")
                return False
            return True

        self.wait_for(f"{method} {path}", attempt)

    def run_connector(self, name: str, settings: dict[str, str], is_done: Callable[[], bool]) -> tuple[float, float]:
        """Returns the CPU and elapsed seconds from a connector's creation until it is done, and deletes it."""
        cpu, start = self.cpu_seconds(), time.monotonic()
        self.request("PUT", f"/connectors/{name}/config", settings)
        self.wait_for(f"connector {name}", is_done)
        spent = self.cpu_seconds() - cpu, time.monotonic() - start
        self.request("DELETE", f"/connectors/{name}")
        return spent


@contextlib.contextmanager
def start_worker(java: Path | None, bootstrap: str, port: int, directory: Path, *settings: str) -> Iterator[Worker]:
    """Runs our standalone worker, or with `java` the one that `JAVA/run worker BOOTSTRAP PORT [key=value]...` starts.

    Both default to the JSON converter, and may use the files in `directory`.
    """
    url = f"http://127.0.0.1:{port}"
    if java:
        command = [str(java.resolve() / "run"), "worker", bootstrap, str(port), *settings]
    else:
        properties = directory / f"worker-{port}.properties"
        properties.write_text("\n".join([
            f"bootstrap.servers={bootstrap}", f"listeners={url}", f"offset.storage.file.filename={directory}/worker-{port}.offsets",
            f"key.converter={JSON_CONVERTER}", f"value.converter={JSON_CONVERTER}", f"allowed.paths={directory}", *settings]))
        command = [os.path.abspath(PROGRAM), "connect", str(properties)]
    log = directory / f"worker-{port}.log"
    with log.open("wb") as output, subprocess.Popen(command, cwd=directory, stdout=output, stderr=output) as process:
        try:
            worker = Worker(process, url, log)
            worker.request("GET", "/connectors")
            yield worker
        finally:
            process.terminate()
            try:
                process.wait(20)
            except subprocess.TimeoutExpired:
                process.kill()


def print_table(results: dict[str, dict[str, float]]) -> None:
    columns = dict(results)
    if "Java" in results:
        columns["ratio"] = {key: ours / results["Java"][key] for key, ours in results["ActorBroker"].items()}
    print(f"| | {' | '.join(columns)} |\n|---{'|---' * len(columns)}|")
    for key in results["ActorBroker"]:
        print(f"| {key} | {' | '.join(harness.figure(column[key]) for column in columns.values())} |")
