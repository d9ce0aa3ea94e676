"""Runs the measured loads until the JIT compilers have optimised their code paths."""
import itertools
import sys
from argparse import Namespace
from collections.abc import Callable
from functools import partial

import wire

from . import durability, end_to_end, jit, producing, reading
from .clusters import END_TO_END_TOPIC, LOAD_TOPIC, SHORT_RETENTION, STREAM_TOPIC, ComparedCluster

MAX_ERRORS = 5
NONE, PRODUCING, ALL_PATHS = range(3)
Loads = list[Callable[[], object]]


def warm_up(cluster: ComparedCluster, options: Namespace, phases: int) -> None:
    """Runs the missing phases. TLS comes after the plaintext results, because a JVM compiles shared code for all that it has seen."""
    for phase, share in [(_producing, 1), (_other_paths, 0.5)][cluster.warm_ups:phases]:
        seconds = duration(cluster, options) * share
        run_until_warm(cluster, phase(cluster, options, min(2, seconds / 20)), seconds)
        cluster.settle()
        cluster.warm_ups += 1


def duration(cluster: ComparedCluster, options: Namespace) -> float:
    return float((options.warm_ours if cluster.is_ours else options.warm) * cluster.nodes)


def run_until_warm(cluster: ComparedCluster, loads: Loads, seconds: float) -> None:
    errors = 0
    for load, _ in zip(itertools.cycle(loads), jit.until_warm(cluster, seconds), strict=False):
        try:
            load()
        except (OSError, RuntimeError, LookupError) as error:  # A cold node can be slow enough to lose a leadership.
            if (errors := errors + 1) > MAX_ERRORS:
                raise
            print(f"A warm-up load failed; continuing: {error!r}", file=sys.stderr)
            cluster.settle()


def _producing(cluster: ComparedCluster, _options: Namespace, each: float) -> Loads:
    topics: dict[str, dict[str, str]] = {LOAD_TOPIC: {}}
    if cluster.nodes > 1:
        topics[durability.OVERRIDDEN_TOPIC] = durability.topic_settings(cluster, durability.non_default(cluster))
    for topic, settings in topics.items():
        wire.create_topic(cluster.bootstrap, topic, 8, cluster.replication, {**SHORT_RETENTION, **settings})
    return [partial(producing.run_slice, cluster, cluster.bootstrap, shape, each, topic) for topic in topics for shape in producing.SHAPES]


def _other_paths(cluster: ComparedCluster, options: Namespace, each: float) -> Loads:
    cluster.delete(cluster.list_topics() - {LOAD_TOPIC})
    wire.create_topic(cluster.bootstrap, STREAM_TOPIC, 6, cluster.replication, SHORT_RETENTION)
    cluster.topic(END_TO_END_TOPIC, 6)
    loads: Loads = [partial(wire.latency, cluster.bootstrap, LOAD_TOPIC, 500, each / 2, acks=cluster.acks)]
    for bootstrap in cluster.listeners.values():
        loads.append(partial(producing.run_slice, cluster, bootstrap, producing.LARGE, each))
        loads.append(partial(end_to_end.stream, bootstrap, None, each, STREAM_TOPIC))
        if cluster.nodes == 1:
            loads.append(partial(reading.read_backlog, cluster, bootstrap, reading.ensure_backlog(cluster, options)))
    return loads
