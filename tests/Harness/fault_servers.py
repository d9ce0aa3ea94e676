"""The processes of the fault runs: nodes, PostgreSQL and SeaweedFS. All listen on 127.0.0.1."""
import contextlib
import hashlib
import hmac
import http.client
import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlencode
from xml.etree import ElementTree

from free_port import free_port
from launcher import Launcher, is_running

ROOT = Path(__file__).resolve().parents[2]
PROGRAM = os.path.abspath(os.environ.get("ACTORBROKER", ROOT / "artifacts" / "actorbroker" / "actorbroker"))
TIMEOUT_SECONDS = 180
TRANSIENT = (OSError, http.client.HTTPException, subprocess.SubprocessError)
used_ports: set[int] = set()

# Nodes run in their own sessions, so they outlive a run unless it unwinds and stops them.
signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))


def new_port() -> int:
    while (port := free_port()) in used_ports:
        pass
    used_ports.add(port)
    return port


def wait_for(what: str, condition: Callable[[], Any], interval: float = 0.25) -> Any:
    """Returns the condition's first true result. A server that is unavailable counts as false."""
    deadline, reason = time.monotonic() + TIMEOUT_SECONDS, ""
    while time.monotonic() < deadline:
        try:
            if result := condition():
                return result
        except TRANSIENT as error:
            reason = f"; last error: {error}"
        time.sleep(interval)
    raise TimeoutError(f"timed out after {TIMEOUT_SECONDS} s waiting for {what}{reason}")


def request(port: int, method: str, target: str, body: str | None = None, headers: Mapping[str, str] | None = None) -> bytes:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
        connection.request(method, target, body, headers or {"Content-Type": "application/json"})
        response = connection.getresponse()
        content = response.read()
    if response.status >= 300:
        raise OSError(f"{method} {target}: {response.status} {content.decode()}")
    return content


class Process:
    """A child process that can be killed and started again. Its output goes to NAME.log."""

    def __init__(self, directory: Path, name: str, command: list[str], **options: Any) -> None:
        self.directory, self.name, self.command, self.options = directory, name, command, options
        self.child: subprocess.Popen[bytes] | None = None

    @property
    def is_running(self) -> bool:
        return self.child is not None and self.child.poll() is None

    def start(self) -> None:
        if not self.is_running:
            with open(self.directory / f"{self.name}.log", "ab") as log:
                self.child = subprocess.Popen(self.command, stdout=log, stderr=log, cwd=self.directory, **self.options)

    def kill(self, number: int = signal.SIGKILL) -> None:
        if self.child:
            self.child.send_signal(number)
            self.child.wait(TIMEOUT_SECONDS)

    def close(self) -> None:
        self.kill()

    def is_ready(self) -> bool:
        return self.is_running


class Node:
    """A voter, or otherwise a worker, of the cluster in a directory. It has the methods of a Process, and logs to ID.log."""

    def __init__(self, directory: Path, node_id: int, voters: Mapping[int, int], *settings: str, is_measured: bool = False) -> None:
        self.directory, self.id, self.name, self.worker_id = directory, node_id, f"node {node_id}", f"node-{node_id}"
        self.port, self.http, self.health = new_port(), new_port(), new_port()
        self.pid, self.started = 0, 0.0
        defaults = {
            "node.roles": "controller,broker" if node_id in voters else "worker",
            "node.broker-is-worker": "false",
            "console.listener": f"127.0.0.1:{self.http}",
            "metrics.listener": f"127.0.0.1:{self.health}",
            "cluster.voters": ",".join(f"{voter}@127.0.0.1:{port}" for voter, port in voters.items()),
            "cluster.listener": f"127.0.0.1:{voters.get(node_id) or new_port()}",
            "cluster.links.listener": f"127.0.0.1:{new_port()}",
            "cluster.cookie": f"cookie-of-{directory.name}",
            "default.replication.factor": 3,
            "min.insync.replicas": 2,
            "num.partitions": 2,
            "offsets.topic.num.partitions": 3,
            "transaction.state.log.num.partitions": 3,
            "connect.offset-partitions": 2,
            "connect.status-partitions": 2,
            "connect.exactly-once-sources": "true",
        }
        # Nodes restart so often that recompiling their hot methods would cost more CPU time than it saves.
        env = os.environ | {"ACTORBROKER": PROGRAM} | ({} if is_measured else {"DOTNET_TC_CallCounting": "0"})
        self.launcher = Launcher(str(directory), self.port, settings=defaults | dict(pair.split("=", 1) for pair in settings), env=env)

    @property
    def is_running(self) -> bool:
        return self.pid > 0 and is_running(self.pid)

    def start(self) -> None:
        if self.is_running:
            return
        if self.pid:
            self.launcher.restart(self.id)
        else:
            # A busy machine must not look like a failure. A killed process is detected without heartbeats.
            profile, pause = self.directory / "cluster.conf", "akka.cluster.failure-detector.acceptable-heartbeat-pause = 10s"
            if not profile.exists():
                profile.write_text((ROOT / "hocon" / profile.name).read_text() + pause)
            self.launcher.add(self.id, str(profile))
        self.pid, self.started = self.launcher.pid(self.id), time.monotonic()

    def kill(self, number: int = signal.SIGKILL) -> None:
        if self.is_running:
            os.kill(self.pid, number)
            wait_for(f"{self.name} to exit", lambda: not self.is_running, interval=0.01)

    def close(self) -> None:
        self.kill()

    def is_ready(self) -> bool:
        if not self.is_running:
            raise RuntimeError(f"{self.name} has exited; see its log")
        return bool(request(self.health, "GET", "/health/ready"))


class Postgres(Process):
    def __init__(self, directory: Path, name: str) -> None:
        self.tools, self.port, data = max(Path("/usr/lib/postgresql").glob("*/bin")), new_port(), directory / name
        self.login = ["-h", "127.0.0.1", "-p", str(self.port), "-U", "postgres"]
        user = "postgres" if os.geteuid() == 0 else None  # PostgreSQL does not run as root.
        data.mkdir()
        if user:
            shutil.chown(data, user)
        subprocess.run([self.tools / "initdb", "-N", "-A", "trust", "-U", "postgres", "-E", "UTF8", "--locale=C", data],
                       user=user, cwd=directory, check=True, stdout=subprocess.DEVNULL)
        super().__init__(directory, name, [
            str(self.tools / "postgres"), "-D", str(data), "-h", "127.0.0.1", "-p", str(self.port), "-k", "", "--wal_level=logical",
            "--fsync=off", "--shared_buffers=32MB", "--dynamic_shared_memory_type=mmap"], user=user)

    def sql(self, script: str) -> list[str]:
        return subprocess.run([self.tools / "psql", "-XqAt", "-v", "ON_ERROR_STOP=1", *self.login], input=script, text=True,
                              capture_output=True, check=True, timeout=TIMEOUT_SECONDS).stdout.splitlines()

    def close(self) -> None:
        self.kill(signal.SIGQUIT)  # Unlike SIGKILL, this releases the shared memory.

    def is_ready(self) -> bool:
        self.start()  # The server exits until the backends of its killed predecessor have.
        return bool(self.sql("SELECT 1"))


class S3(Process):
    KEY, SECRET, REGION, BUCKET = "test", "test-secret", "us-east-1", "changes"

    def __init__(self, directory: Path) -> None:
        self.port = new_port()
        (directory / "s3").mkdir()
        weed = Path(os.environ.get("CONNECTOR_SERVERS", "/var/tmp/actorbroker-servers")) / "seaweedfs" / "bin" / "weed"
        ports = [f"-{part}.{port}={new_port()}" for part in ("master", "volume", "filer") for port in ("port", "port.grpc")]
        super().__init__(directory, "s3", [
            str(weed), "server", f"-dir={directory / 's3'}", "-ip=127.0.0.1", "-master.telemetry=false", "-master.volumeSizeLimitMB=64",
            "-volume.max=100", *ports, "-s3", f"-s3.port={self.port}", f"-s3.port.grpc={new_port()}", "-s3.port.iceberg=0",
        ], env={"AWS_ACCESS_KEY_ID": self.KEY, "AWS_SECRET_ACCESS_KEY": self.SECRET})

    def is_ready(self) -> bool:
        return bool(self.call("GET", "/"))

    def close(self) -> None:
        self.kill()
        for port in (word.partition("=")[2] for word in self.command if ".port" in word):
            for socket in Path("/tmp").glob(f"seaweedfs-*-{port}.sock"):
                socket.unlink(missing_ok=True)

    def stop(self) -> None:
        """Starts an outage, in which no acknowledged object is lost."""
        self.kill()

    def create_bucket(self) -> None:
        self.call("PUT", f"/{self.BUCKET}")

    def has_uploads(self) -> bool:
        return b"<Upload>" in self.call("GET", f"/{self.BUCKET}", {"uploads": ""})

    def node_settings(self, section: str, prefix: str, port: int | None = None) -> dict[str, str]:
        return {f"{section}.store": f"s3://{self.BUCKET}/{prefix}", f"{section}.s3.endpoint": f"http://127.0.0.1:{port or self.port}",
                f"{section}.s3.region": self.REGION, f"{section}.s3.access-key": self.KEY, f"{section}.s3.secret-key": self.SECRET}

    def sink_settings(self) -> dict[str, str]:
        return {"connector.class": "io.confluent.connect.s3.S3SinkConnector", "s3.bucket.name": self.BUCKET, "s3.region": self.REGION,
                "store.url": f"http://127.0.0.1:{self.port}", "aws.access.key.id": self.KEY, "aws.secret.access.key": self.SECRET,
                "format.class": "io.confluent.connect.s3.format.json.JsonFormat"}

    def list_objects(self) -> Iterator[str]:
        query = {"list-type": "2", "prefix": "topics/"}
        while True:
            page = ElementTree.fromstring(self.call("GET", f"/{self.BUCKET}", query))
            yield from (key.text or "" for key in page.findall("{*}Contents/{*}Key"))
            if page.findtext("{*}IsTruncated") != "true":
                return
            query["continuation-token"] = page.findtext("{*}NextContinuationToken", "")

    def call(self, method: str, path: str, query: Mapping[str, str] | None = None) -> bytes:
        target, headers = self.sign(method, path, query)
        return request(self.port, method, target, None, headers)

    def sign(self, method: str, path: str, query: Mapping[str, str] | None = None) -> tuple[str, dict[str, str]]:
        """Returns the target and the headers of a request without a body, signed with AWS Signature Version 4."""
        now, empty = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), hashlib.sha256().hexdigest()
        headers = {"host": f"127.0.0.1:{self.port}", "x-amz-content-sha256": empty, "x-amz-date": now}
        names, scope = ";".join(headers), f"{now[:8]}/{self.REGION}/s3/aws4_request"
        parameters = urlencode(sorted((query or {}).items()), quote_via=quote)
        canonical = "\n".join([method, quote(path), parameters, *(f"{name}:{value}" for name, value in headers.items()), "", names, empty])
        signature = f"AWS4{self.SECRET}".encode()
        for part in [*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"]:
            signature = hmac.digest(signature, part.encode(), "sha256")
        headers["authorization"] = f"AWS4-HMAC-SHA256 Credential={self.KEY}/{scope}, SignedHeaders={names}, Signature={signature.hex()}"
        return f"{quote(path)}?{parameters}", headers
