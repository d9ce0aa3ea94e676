"""Clusters with a plaintext and a TLS listener on every node, configured alike for both systems."""
import contextlib
import importlib
import os
import signal
import subprocess
import time
from argparse import Namespace
from pathlib import Path

import wire
from beside_kafka import KAFKA_CLUSTER, Cluster, is_running

failovers = importlib.import_module("failovers")  # The module is untyped.

TLS_PORT_OFFSET, NODE_PORT_OFFSET = 50, 60
USER, PASSWORD = "shop", "benchmark"
PROGRAM = os.environ.get("ACTORBROKER", str(Path(__file__).resolve().parents[2] / "artifacts/actorbroker/actorbroker"))
LOAD_TOPIC, STREAM_TOPIC, END_TO_END_TOPIC = "load", "stream", "delivery"
# Retention recycles the page cache, as in a cluster in service, and keeps the load from filling the disk.
SHORT_RETENTION = {"retention.bytes": 32 << 20, "segment.bytes": 64 << 20}


def rest_disk(options: Namespace) -> None:
    """Waits before a latency is measured. A virtual disk can stall syncs for seconds after bulk writes and deletions."""
    os.sync()
    time.sleep(3 * options.seconds)


class ComparedCluster(Cluster):
    def __init__(self, launcher: str, nodes: int, port: int, *, for_load: bool, retention_check_seconds: int = 1) -> None:
        """Without `for_load`, the nodes keep their default settings."""
        super().__init__(launcher, nodes, port)
        self.acks = 1 if nodes == 1 else -1
        self.tls_bootstrap = ""
        self.warm_ups = 0  # The completed phases.
        self._retention_check_seconds = retention_check_seconds
        if for_load:
            self.settings = [f"log.retention.check.interval.ms={retention_check_seconds * 1000}", "log.segment.delete.delay.ms=100",
                             *failovers.settings(self.is_ours, port), *([] if self.is_ours else ["log.initial.task.delay.ms=0"])]
            if self.is_ours or launcher == KAFKA_CLUSTER:  # Another launcher may not expand {port}.
                self._add_tls_listeners()

    def _add_tls_listeners(self) -> None:
        key, certificate, store = (f"{self.dir}/node.{extension}" for extension in ("key", "crt", "p12"))
        for arguments in (
                ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=127.0.0.1",
                 "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate],
                ["pkcs12", "-export", "-inkey", key, "-in", certificate, "-passout", "pass:benchmark", "-out", store]):
            subprocess.run(["openssl", *arguments], check=True, capture_output=True)
        listeners = advertised = f"PLAINTEXT://127.0.0.1:{{port}},SSL://127.0.0.1:{{port+{TLS_PORT_OFFSET}}}"
        protocols = "PLAINTEXT:PLAINTEXT,SSL:SSL"
        if not self.is_ours:
            listeners += ",CONTROLLER://127.0.0.1:{port+101}"
            protocols += ",CONTROLLER:PLAINTEXT"
        self.settings += [f"listeners={listeners}", f"advertised.listeners={advertised}", f"listener.security.protocol.map={protocols}",
                          f"ssl.keystore.location={store}", "ssl.keystore.password=benchmark", "ssl.keystore.type=PKCS12"]
        addresses = [f"127.0.0.1:{self.port + TLS_PORT_OFFSET + index}" for index in range(self.nodes)]
        wire.tls_listeners.update(addresses)
        self.tls_bootstrap = ",".join(addresses)

    @property
    def key_store(self) -> str:
        return f"{self.dir}/node.pem"

    @property
    def authority(self) -> str:
        return f"{self.dir}/ca.crt"

    def secure(self) -> None:
        """Adds a listener with TLS and passwords, ACLs, and mutual TLS between the nodes. The plain listener remains for administration."""
        create = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes"]
        extensions = ["subjectAltName=IP:127.0.0.1", "basicConstraints=CA:FALSE", "extendedKeyUsage=serverAuth,clientAuth"]
        subprocess.run([*create, "-subj", "/CN=ca", "-keyout", "ca.key", "-out", "ca.crt"], cwd=self.dir, check=True, capture_output=True)
        issue = [*create, "-subj", "/CN=node", "-CA", "ca.crt", "-CAkey", "ca.key", "-keyout", "-"]
        issue += [word for extension in extensions for word in ("-addext", extension)]
        Path(self.key_store).write_bytes(subprocess.run(issue, cwd=self.dir, check=True, capture_output=True).stdout)
        advertised = f"PLAINTEXT://127.0.0.1:{{port}},CLIENTS://127.0.0.1:{{port+{TLS_PORT_OFFSET}}}"
        protocols = "PLAINTEXT:PLAINTEXT,CLIENTS:SASL_SSL"
        if self.is_ours:
            listeners = advertised
            own = ["cluster.tls.mode=required", f"cluster.tls.keystore.location={self.key_store}",
                   f"cluster.tls.truststore.location={self.authority}"]
        else:
            advertised += f",NODES://127.0.0.1:{{port+{NODE_PORT_OFFSET}}}"
            listeners = f"{advertised},CONTROLLER://127.0.0.1:{{port+101}}"
            protocols += ",NODES:SSL,CONTROLLER:SSL"
            own = ["inter.broker.listener.name=NODES", "ssl.truststore.type=PEM", f"ssl.truststore.location={self.authority}",
                   *(f"listener.name.{name}.ssl.client.auth=required" for name in ("nodes", "controller"))]
        login = f'org.apache.kafka.common.security.plain.PlainLoginModule required user_{USER}="{PASSWORD}";'
        self.settings = [
            f"listeners={listeners}", f"advertised.listeners={advertised}", f"listener.security.protocol.map={protocols}",
            "ssl.keystore.type=PEM", f"ssl.keystore.location={self.key_store}", "sasl.enabled.mechanisms=PLAIN",
            f"listener.name.clients.plain.sasl.jaas.config={login}", "super.users=User:ANONYMOUS;User:CN=node",
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", *own]
        self.tls_bootstrap = ",".join(f"127.0.0.1:{self.port + TLS_PORT_OFFSET + index}" for index in range(self.nodes))

    @property
    def listeners(self) -> dict[str, str]:
        """The bootstrap addresses by protocol."""
        return {"plaintext": self.bootstrap} | ({"TLS": self.tls_bootstrap} if self.tls_bootstrap else {})

    @property
    def is_complete(self) -> bool:
        return all(is_running(node["pid"]) for node in self.processes)

    def stop(self) -> None:
        """Skips the graceful shutdown, because the data is not used again."""
        for node in self.processes:
            if is_running(node["pid"]):
                self.end(node["id"], signal.SIGKILL)
        with contextlib.suppress(subprocess.CalledProcessError):  # A launcher that failed to start may also fail to stop.
            super().stop()

    def list_topics(self) -> set[str]:
        with wire.connect(self.address(), 60) as connection:
            return {name for name in wire.metadata(connection)[1] if not name.startswith("_")}

    def delete(self, topics: set[str]) -> None:
        """Deletes topics, and waits until their files are gone."""
        if topics:
            wire.delete_topics(self.bootstrap, topics)
            failovers.until("the logs are deleted", lambda: not any(any(Path(self.dir).glob(f"data-*/{topic}-*")) for topic in topics))
            if any(Path(self.dir).glob("data-*/__deleted_*[0-9]")):  # Retained topics would still count as idle partitions.
                subprocess.run([PROGRAM, "topics", "--bootstrap-server", self.bootstrap, "--delete", "--purge", "--yes",
                                "--topic", "|".join(topics)], check=True, capture_output=True)

    def settle(self) -> None:
        """Waits for retention and writeback, so that the next turn does not pay for this one."""
        time.sleep(self._retention_check_seconds + 0.2)
        os.sync()

    def log_tails(self) -> str:
        return "\n".join(f"{log.name}: {line[:300]}" for log in sorted(Path(self.dir).glob("*.log"))
                         for line in log.read_text(errors="replace").splitlines()[-8:])
