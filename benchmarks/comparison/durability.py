"""Topic settings that give both systems the same durability."""
import struct
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager

import wire
from wire.messages import array

from .clusters import LOAD_TOPIC, ComparedCluster

OVERRIDDEN_TOPIC = "overridden"
BOTH_SYNC, NEITHER_SYNCS = "both sync", "neither syncs"
_OURS = {BOTH_SYNC: {"flush.mode": "group-commit"}, NEITHER_SYNCS: {"flush.mode": "os"}}
_THEIRS = {BOTH_SYNC: {"flush.messages": "1"}, NEITHER_SYNCS: {"flush.messages": str(2 ** 63 - 1)}}
INCREMENTAL_ALTER_CONFIGS, TOPIC, SET, DELETE = 44, 2, 0, 1


def topic_settings(cluster: ComparedCluster, durability: str) -> dict[str, str]:
    return (_OURS if cluster.is_ours else _THEIRS)[durability]


def load_topic(cluster: ComparedCluster, durability: str) -> str:
    """Each durability has a topic, because a change of settings runs code that a JVM then compiles during the measurement."""
    return OVERRIDDEN_TOPIC if durability == non_default(cluster) else LOAD_TOPIC


def non_default(cluster: ComparedCluster) -> str:
    """Returns the durability that three nodes do not have by default."""
    return NEITHER_SYNCS if cluster.is_ours else BOTH_SYNC


@contextmanager
def applied(cluster: ComparedCluster, durability: str, topics: list[str]) -> Iterator[None]:
    """Overrides the settings of existing topics, and then restores the cluster's defaults."""
    _alter(cluster, topics, SET, topic_settings(cluster, durability))
    try:
        yield
    finally:
        _alter(cluster, topics, DELETE, topic_settings(cluster, durability))


def _alter(cluster: ComparedCluster, topics: Iterable[str], operation: int, settings: Mapping[str, str]) -> None:
    changes = array(wire.string(name) + struct.pack(">b", operation) + wire.string(value) for name, value in settings.items())
    body = array(struct.pack(">b", TOPIC) + wire.string(topic) + changes for topic in topics) + b"\0"
    with wire.connect(cluster.address(), 60) as connection:
        response = wire.call(connection, INCREMENTAL_ALTER_CONFIGS, 0, body)
    for _ in range(response.take("4xi")):
        error, message, _type, topic = response.take("h"), response.str(), response.take("b"), response.str()
        if error:
            raise RuntimeError(f"Failed to change {', '.join(settings)} of {topic}: error {error}, {message}")
