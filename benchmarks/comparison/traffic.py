"""The traffic of applications at equal durability: maximum rates, then CPU time and latency at fractions of Kafka's maximum."""
import importlib
import statistics
from argparse import Namespace
from collections.abc import Iterator
from contextlib import closing, contextmanager

import wire
from application_load import Load, Shape, Slice

from . import durability
from .clusters import ComparedCluster, rest_disk
from .end_to_end import PERCENTAGES
from .results import Figures
from .warm_up import duration, run_until_warm

transactional_load = importlib.import_module("transactional_load")  # These modules are untyped.
consumer_members = importlib.import_module("consumer_members")

MESSAGING, TRANSACTIONS = "messaging", "transactions"
PARTITIONS = 100
INPUT_TOPIC, OUTPUT_TOPIC = "traffic", "processed"
INTERNAL_TOPICS = ["__consumer_offsets", "__transaction_state"]
SLICE_FACTOR = 6  # Of `options.seconds`, which makes 12 s in a full report.
SHAPES = {MESSAGING: Shape(), TRANSACTIONS: Shape(window=4096)}  # A batch waits for its transaction, so more must be in flight.


class Traffic:
    """The steps of one load at one durability. All rounds of `maximum` run before `latency`, so that both systems get the same rates."""

    def __init__(self, load: str, mode: str, shape: Shape | None = None, percentages: tuple[int, ...] = PERCENTAGES,
                 *, describes_load: bool = True) -> None:
        """With `describes_load`, the figures include the generator's CPU time, batch sizes and request rates."""
        self._describes_load = describes_load
        self._load, self._mode, self._shape, self._percentages = load, mode, shape or SHAPES[load], percentages
        self._topics = [INPUT_TOPIC, OUTPUT_TOPIC] if load == TRANSACTIONS else [INPUT_TOPIC]
        self._reference_maxima: dict[int, float] = {}  # A repeat replaces its round.

    def warm_up(self, cluster: ComparedCluster, options: Namespace) -> Figures:
        """Takes half of the cluster's warm-up time, so a plan needs two of these steps."""
        seconds = duration(cluster, options) / 2
        cluster.delete(cluster.list_topics())
        with self._prepared(cluster, options):
            run_until_warm(cluster, [lambda: self._run(cluster, [None], min(seconds, 10))], seconds)
        return {}

    def maximum(self, cluster: ComparedCluster, options: Namespace) -> Figures:
        with self._prepared(cluster, options):
            self._run(cluster, [None], options.seconds)  # Absorbs the work that the new topics cause.
            measured, = self._run(cluster, [None], options.seconds * SLICE_FACTOR / 2)
        if not cluster.is_ours or options.theirs == "none":
            self._reference_maxima[options.round] = measured.tally.records / measured.seconds
        return self._named("maximum", _costs(measured) | self._details(measured))

    def latency(self, cluster: ComparedCluster, options: Namespace) -> Figures:
        if not self._reference_maxima:
            raise RuntimeError("The rates are unknown, because no round has measured the maximum rate")
        maximum = statistics.median(self._reference_maxima.values())
        rates: list[float | None] = [maximum * percentage / 100 for percentage in self._percentages]
        with self._prepared(cluster, options):
            rest_disk(options)
            slices = self._run(cluster, rates, options.seconds * SLICE_FACTOR)
        figures: Figures = {}
        for percentage, measured in zip(self._percentages, slices, strict=True):
            costs = {key: value for key, value in _costs(measured).items() if self._describes_load or key != "records/s"}
            figures |= self._named(f"{percentage} % load", costs | _latencies(measured) | self._details(measured))
        return figures

    def _details(self, measured: Slice) -> Figures:
        return _traffic(measured) if self._describes_load else {}

    def _run(self, cluster: ComparedCluster, rates: list[float | None], seconds: float) -> list[Slice]:
        output = OUTPUT_TOPIC if self._load == TRANSACTIONS else None
        return Load(cluster.bootstrap, INPUT_TOPIC, output, self._shape, cluster.cpu).run(rates, seconds)

    def _named(self, rate: str, figures: Figures) -> Figures:
        return {f"{self._load}, {self._mode}, {rate}, {key}": value for key, value in figures.items()}

    @contextmanager
    def _prepared(self, cluster: ComparedCluster, options: Namespace) -> Iterator[None]:
        """Each turn gets new topics. Retention would roll and delete the segments of all partitions at the same moment."""
        try:
            for topic in self._topics:
                cluster.topic(topic, PARTITIONS)
            # The first request for each kind of coordinator creates its internal topic.
            consumer_members.coordinator_of(cluster.bootstrap, INPUT_TOPIC)
            with closing(transactional_load.Producer(cluster.bootstrap, INPUT_TOPIC, None, INPUT_TOPIC)):
                pass
            with durability.applied(cluster, self._mode, self._topics + INTERNAL_TOPICS):
                yield
        finally:
            if not options.quick:
                cluster.delete(cluster.list_topics() & set(self._topics))


def _costs(measured: Slice) -> Figures:
    records = measured.tally.records
    return {"records/s": records / measured.seconds, "CPU microseconds a record": measured.broker_cpu / records * 1e6}


def _latencies(measured: Slice) -> Figures:
    samples = {"end-to-end": measured.tally.deliveries, "transaction": measured.tally.transactions}
    return {f"{name} p{percentile} ms": wire.percentile_ms(values, percentile / 100)
            for name, values in samples.items() if values for percentile in (50, 99)}


def _traffic(measured: Slice) -> Figures:
    tally = measured.tally
    batches = tally.batch_sizes.total()
    counts = {"produce requests": tally.produce_requests, "fetch requests": tally.fetch_requests, "offset commits": tally.offset_commits,
              "transactions": len(tally.transactions), "retries": tally.retries}
    return {"generator CPU microseconds a record": measured.generator_cpu / tally.records * 1e6,
            "generator cores": measured.generator_cpu / measured.seconds,
            "smallest batch bytes": min(tally.batch_sizes), "largest batch bytes": max(tally.batch_sizes),
            "mean batch bytes": sum(size * count for size, count in tally.batch_sizes.items()) / batches,
            "mean partitions a request": batches / tally.produce_requests} | {f"{name}/s": count / measured.seconds
                                                                              for name, count in counts.items()}
