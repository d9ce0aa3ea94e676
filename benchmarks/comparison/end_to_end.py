"""The time from a batch's scheduled send to its consumption, at fractions of Kafka's maximum rate."""
import statistics
from argparse import Namespace
from collections import defaultdict

import wire
from wire.latencies import Sample

from .clusters import END_TO_END_TOPIC, ComparedCluster, rest_disk
from .results import Figures

BATCH_RECORDS, RECORD_BYTES = 15, 1024
PERCENTAGES = (25, 50, 80)
LEAD_IN_SHARE = 0.15


def stream(bootstrap: str, rate: float | None, seconds: float, topic: str = END_TO_END_TOPIC) -> list[Sample]:
    """Returns the batches that were due during `seconds` after a lead-in, in which the brokers set up the new connections."""
    lead_in = seconds * LEAD_IN_SHARE
    samples = wire.end_to_end(bootstrap, topic, rate, lead_in + seconds, BATCH_RECORDS, RECORD_BYTES)
    start = min(sample.due for sample in samples) + lead_in
    return [sample for sample in samples if sample.due >= start]


class EndToEnd:
    """All rounds of `maximum` run before `latency`, so that both systems get the same rates in every round."""

    def __init__(self) -> None:
        self._reference_maxima: dict[str, dict[int, float]] = defaultdict(dict)  # A repeat replaces its round.

    def maximum(self, cluster: ComparedCluster, options: Namespace) -> Figures:
        figures = {}
        for protocol, bootstrap in cluster.listeners.items():
            rate = figures[f"{protocol}, maximum requests/s"] = len(stream(bootstrap, None, options.seconds)) / options.seconds
            if not cluster.is_ours or options.theirs == "none":
                self._reference_maxima[protocol][options.round] = rate
        return figures

    def latency(self, cluster: ComparedCluster, options: Namespace) -> Figures:
        rest_disk(options)
        figures = {}
        for protocol, maxima in self._reference_maxima.items():
            for percentage in PERCENTAGES if protocol == "plaintext" else (50,):
                rate = max(1, round(statistics.median(maxima.values()) * percentage / 100))
                samples = stream(cluster.listeners[protocol], rate, options.seconds * 1.5)
                for percentile in (50, 99):
                    figures[f"{protocol}, {percentage} % load, p{percentile} ms"] = wire.percentile_ms(samples, percentile / 100)
        return figures
