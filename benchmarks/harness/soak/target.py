"""The cluster under test, with every protocol and service turned on."""
import json
import random
import urllib.request
from pathlib import Path
from typing import Any

from beside_kafka import Cluster

HTTP, AMQP, MQTT, METRICS, STOMP = 300, 310, 320, 330, 340  # The distances from a node's Kafka port.
TIMEOUT = 30
# Short retention keeps the amount of data constant, so that any growth of the process is its own.
SHORT_LIVED = {"segment.bytes": 4 << 20, "segment.ms": 30_000, "retention.ms": 60_000, "file.delete.delay.ms": 1000}


class WrongResult(Exception):
    """The cluster has responded, but not with what was expected."""


def require(holds: object, message: str) -> None:
    if not holds:
        raise WrongResult(message)


def settings(directory: Path) -> list[str]:
    listeners = {"console": HTTP, "amqp": AMQP, "mqtt": MQTT, "metrics": METRICS, "stomp": STOMP}
    return [*(f"{name}.listener=127.0.0.1:{{port+{distance}}}" for name, distance in listeners.items()),
            f"tiering.store={directory / 'tiered'}", "tiering.task-interval=5s", f"connect.allowed-paths={directory / 'files'}",
            "log.retention.check.interval.ms=10000", "log.retention.ms=120000", "log.roll.ms=60000", "log.segment.delete.delay.ms=1000",
            "offsets.topic.segment.bytes=1048576", "transaction.state.log.segment.bytes=1048576"]


class Target:
    def __init__(self, cluster: Cluster, seed: int) -> None:
        self.cluster, self.random = cluster, random.Random(seed)
        self._opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def port(self, distance: int) -> int:
        """Chooses a node. The observed one, node 1, gets half of the clients."""
        return int(self.cluster.port) + distance + self.random.choice((0, 0, 1, 2))

    def send(self, method: str, url: str, body: object = None, content_type: str = "application/json") -> bytes:
        """A `url` that starts with a slash goes to any node's HTTP port."""
        url = f"http://127.0.0.1:{self.port(HTTP)}{url}" if url.startswith("/") else url
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(url, data, {"Content-Type": content_type}, method=method)
        with self._opener.open(request, timeout=TIMEOUT) as response:
            return bytes(response.read())

    def call(self, method: str, url: str, body: object = None, content_type: str = "application/json") -> Any:
        return json.loads(self.send(method, url, body, content_type) or "null")
