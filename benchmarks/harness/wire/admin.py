"""Metadata, offsets and topic administration."""
import contextlib
import socket
import struct
import time
from collections.abc import Iterable, Mapping

from .messages import (
    API_VERSIONS,
    CREATE_TOPICS,
    DELETE_TOPICS,
    FETCH,
    LIST_OFFSETS,
    METADATA,
    array,
    fetch_body,
    fetched_partitions,
    string,
)
from .network import call, connect

REPLICA_NOT_AVAILABLE, TOPIC_ALREADY_EXISTS = 9, 36
LATEST_TIMESTAMP = -1
TIMEOUT = 60


def metadata(connection: socket.socket, topics: Iterable[str] | None = None) -> tuple[dict[int, str], dict[str, dict[int, int]]]:
    """Returns the brokers' addresses by id, and each topic's leaders by partition. A missing leader is -1."""
    response = call(connection, METADATA, 5, (struct.pack(">i", -1) if topics is None else array(map(string, topics))) + b"\0")
    brokers = {}
    for _ in range(response.take("4xi")):
        broker, host, port, _rack = response.take("i"), response.str(), response.take("i"), response.str()
        brokers[broker] = f"{host}:{port}"
    response.str()  # cluster id
    found: dict[str, dict[int, int]] = {}
    for _ in range(response.take("4xi")):
        response.take("h")
        partitions = found[response.str() or ""] = {}
        for _ in range(response.take("xi")):
            error, partition, leader = response.take("hii")
            for _list in ("replicas", "in sync", "offline"):
                response.slice(4 * response.take("i"))
            partitions[partition] = leader if error in (0, REPLICA_NOT_AVAILABLE) else -1
    return brokers, found


def first_metadata(address: str, timeout: float = TIMEOUT) -> float:
    """Waits until the node responds to Metadata with at least one broker, and returns the time that took."""
    start = time.perf_counter()
    while time.perf_counter() - start < timeout:
        with contextlib.suppress(OSError), connect(address, 2) as connection:
            call(connection, API_VERSIONS, 0, b"")
            if metadata(connection)[0]:
                return time.perf_counter() - start
        time.sleep(0.005)
    raise TimeoutError(f"{address} did not respond to Metadata within {timeout} s")


def leaders(bootstrap: str, topic: str) -> dict[str, list[int]]:
    """Returns the topic's partitions by the address of their leader. Raises KeyError if a partition has no leader."""
    with connect(bootstrap.split(",")[0], TIMEOUT) as connection:
        brokers, topics = metadata(connection, [topic])
    led: dict[str, list[int]] = {}
    for partition, leader in sorted(topics[topic].items()):
        led.setdefault(brokers[leader], []).append(partition)
    return led


def is_serving(bootstrap: str, topic: str) -> bool:
    """Returns whether the topic exists and every partition responds to a fetch from offset 0 without an error."""
    led = leaders(bootstrap, topic)
    for address, partitions in led.items():
        with connect(address, TIMEOUT) as connection:
            response = call(connection, FETCH, 11, fetch_body(topic, dict.fromkeys(partitions, 0), 1, 1, 0, 0))
        try:
            list(fetched_partitions(response.b))
        except RuntimeError:
            return False
    return bool(led)


def end_offsets(address: str, topic: str, partitions: Iterable[int]) -> dict[int, int]:
    queries = array(struct.pack(">iq", partition, LATEST_TIMESTAMP) for partition in partitions)
    with connect(address, TIMEOUT) as connection:
        response = call(connection, LIST_OFFSETS, 2, struct.pack(">ibi", -1, 0, 1) + string(topic) + queries)
    response.take("ii")
    response.str()
    offsets = {}
    for partition, error, offset in response.array(lambda: response.take("ih8xq")):
        if error:
            raise RuntimeError(f"Failed to list the offsets of {topic}-{partition}: error {error}")
        offsets[partition] = offset
    return offsets


def create_topic(bootstrap: str, name: str, partitions: int, replication: int = 1, configs: Mapping[str, object] | None = None,
                 timeout: float = TIMEOUT) -> None:
    """Creates the topic unless it exists, and waits until every partition serves fetches."""
    settings = array(string(key) + string(str(value)) for key, value in (configs or {}).items())
    body = array([string(name) + struct.pack(">ihi", partitions, replication, 0) + settings]) + struct.pack(">ib", 30000, 0)
    with connect(bootstrap.split(",")[0], timeout) as connection:
        response = call(connection, CREATE_TOPICS, 4, body)
        response.take("ii")
        response.str()
        if (error := response.take("h")) not in (0, TOPIC_ALREADY_EXISTS):
            raise RuntimeError(f"Failed to create {name}: error {error}, {response.str()}")
        deadline = time.monotonic() + timeout
        while time.monotonic() < deadline:
            found = metadata(connection, [name])[1].get(name, {})
            if len(found) == partitions and min(found.values()) >= 0 and is_serving(bootstrap, name):
                return
            time.sleep(0.02)
    raise TimeoutError(f"Some partitions of {name} have no leader after {timeout} s")


def delete_topics(bootstrap: str, names: Iterable[str]) -> None:
    with connect(bootstrap.split(",")[0], TIMEOUT) as connection:
        response = call(connection, DELETE_TOPICS, 3, array(map(string, names)) + struct.pack(">i", TIMEOUT * 1000))
    for _ in range(response.take("4xi")):
        name, error = response.str(), response.take("h")
        if error:
            raise RuntimeError(f"Failed to delete {name}: error {error}")
