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


def warm_up(cluster: ComparedCluster, options: Namespace) -> None:
    wire.create_topic(cluster.bootstrap, LOAD_TOPIC, 8, cluster.replication, SHORT_RETENTION)
    wire.create_topic(cluster.bootstrap, STREAM_TOPIC, 6, cluster.replication, SHORT_RETENTION)
    cluster.topic(END_TO_END_TOPIC, 6)
    seconds = (options.warm_ours if cluster.is_ours else options.warm) * cluster.nodes
    each = min(1, seconds / 20)
    loads: list[Callable[[], object]] = [partial(wire.latency, cluster.bootstrap, LOAD_TOPIC, 500, each / 2, acks=cluster.acks)]
    for bootstrap in cluster.listeners.values():
        shapes = producing.SHAPES if bootstrap == cluster.bootstrap else (producing.LARGE,)
        loads += [partial(producing.run_slice, cluster, bootstrap, shape, each) for shape in shapes]
        loads.append(partial(end_to_end.stream, bootstrap, None, each, STREAM_TOPIC))
        if cluster.nodes == 1:
            loads.append(partial(reading.read_backlog, cluster, bootstrap, reading.ensure_backlog(cluster, options)))
    if cluster.nodes > 1:
        loads += [partial(_produce_with, cluster, mode, each) for mode in (durability.BOTH_SYNC, durability.NEITHER_SYNCS)]
    errors = 0
    for load, _ in zip(itertools.cycle(loads), jit.until_warm(cluster, seconds), strict=False):
        try:
            load()
        except (OSError, RuntimeError, LookupError) as error:  # A cold node can be slow enough to lose a leadership.
            if (errors := errors + 1) > MAX_ERRORS:
                raise
            print(f"A warm-up load failed; continuing: {error!r}", file=sys.stderr)
            cluster.settle()
    cluster.settle()
    cluster.is_warm = True


def _produce_with(cluster: ComparedCluster, mode: str, seconds: float) -> None:
    """Exercises the code for syncs and for changes of a topic's settings, which the equal-durability rounds use."""
    with durability.applied(cluster, mode, [LOAD_TOPIC]):
        for shape in producing.SHAPES:
            producing.run_slice(cluster, cluster.bootstrap, shape, seconds)
