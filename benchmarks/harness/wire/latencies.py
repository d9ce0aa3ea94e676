"""Open-loop load. A latency starts when its request was due, so a stall of the broker or the generator is never hidden."""
import itertools
import time
from collections import deque
from collections.abc import Callable, Iterable
from contextlib import ExitStack, closing
from typing import NamedTuple

from .admin import end_offsets, leaders
from .batches import batch
from .messages import PRODUCE, check_produced, frame, produce_body
from .network import Channel, open_channel
from .throughput import RESPONSE_TIMEOUT, Fetcher, await_readable

CLOSED_LOOP_BATCHES_PER_PARTITION = 5


class Sample(NamedTuple):
    due: float  # on the clock of time.monotonic
    latency: float


def percentile_ms(samples: Iterable[Sample], fraction: float) -> float:
    latencies = sorted(sample.latency for sample in samples)
    if not latencies:
        raise RuntimeError("No request was due in the measured interval")
    return latencies[min(len(latencies) - 1, int(len(latencies) * fraction))] * 1000


def produce_on_schedule(bootstrap: str, topic: str, rate: float, is_done: Callable[[int], bool], records: bytes, acks: int) -> list[Sample]:
    """Sends `rate` batches per second, on one connection per leader, until `is_done(requests sent)`. Times the acknowledgements."""
    with ExitStack() as stack:
        requests = {stack.enter_context(closing(open_channel(address))):
                    itertools.cycle([frame(PRODUCE, 7, partition, produce_body(topic, [(partition, records)], acks)) for partition in led])
                    for address, led in sorted(leaders(bootstrap, topic).items())}
        channels = list(requests)
        waiting: dict[Channel, deque[float]] = {channel: deque() for channel in channels}
        samples: list[Sample] = []
        sent, due = 0, time.monotonic() + 0.01
        while (is_sending := not is_done(sent)) or len(samples) < sent:
            for channel in await_readable(channels, due - time.monotonic() if is_sending else None):
                for response in channel.responses():
                    scheduled = waiting[channel].popleft()
                    samples.append(Sample(scheduled, time.monotonic() - scheduled))
                    check_produced(response)
            if is_sending and time.monotonic() >= due:
                channel = channels[sent % len(channels)]
                channel.send(next(requests[channel]))
                waiting[channel].append(due)
                sent, due = sent + 1, due + 1 / rate
    return samples


def latency(bootstrap: str, topic: str, rate: float, seconds: float, batch_records: int = 10, record_bytes: int = 1024,
            acks: int = -1) -> dict[str, float]:
    """Returns p50, p99, p999 and max of the acknowledgements in milliseconds, and the number of requests."""
    samples = produce_on_schedule(bootstrap, topic, rate, lambda sent: sent >= rate * seconds, batch(batch_records, record_bytes), acks)
    fractions = {"p50": 0.5, "p99": 0.99, "p999": 0.999, "max": 1}
    return {name: round(percentile_ms(samples, fraction), 3) for name, fraction in fractions.items()} | {"requests": len(samples)}


def end_to_end(bootstrap: str, topic: str, rate: float | None, seconds: float, batch_records: int, record_bytes: int) -> list[Sample]:
    """Sends `rate` batches per second to the partitions in rotation with acks=all, and times their arrival at a consumer.

    Each partition has a dedicated connection and must have no other producer, so the order of arrival identifies a batch.
    Without a rate, the loop is closed: a batch is sent whenever one has been consumed, which finds the maximum rate.
    """
    records = batch(batch_records, record_bytes)
    with ExitStack() as stack:
        fetchers, producers = {}, {}
        for address, led in leaders(bootstrap, topic).items():
            channel = stack.enter_context(closing(open_channel(address)))
            fetchers[channel] = Fetcher(channel, topic, end_offsets(address, topic, led))
            fetchers[channel].fetch()
            producers.update({partition: stack.enter_context(closing(open_channel(address))) for partition in led})
        requests = {partition: frame(PRODUCE, 7, 1, produce_body(topic, [(partition, records)], -1)) for partition in producers}
        waiting: dict[int, deque[float]] = {partition: deque() for partition in producers}
        channels, window = [*fetchers, *producers.values()], CLOSED_LOOP_BATCHES_PER_PARTITION * len(producers)
        samples: list[Sample] = []
        sent = acknowledged = 0
        start = time.monotonic()

        def next_due() -> float | None:
            due = start + sent / rate if rate else time.monotonic()
            return due if due < start + seconds and (rate or sent - len(samples) < window) else None

        while (due := next_due()) is not None or min(len(samples), acknowledged) < sent:
            if time.monotonic() > start + seconds + RESPONSE_TIMEOUT:
                raise TimeoutError(f"Of {sent} batches, {acknowledged} were acknowledged and {len(samples)} consumed")
            for channel in await_readable(channels, None if due is None else due - time.monotonic()):
                if channel in fetchers:
                    for partition, count, _ in fetchers[channel].receive():
                        for _ in range(count // batch_records):
                            scheduled = waiting[partition].popleft()
                            samples.append(Sample(scheduled, time.monotonic() - scheduled))
                else:
                    for response in channel.responses():
                        check_produced(response)
                        acknowledged += 1
            while (due := next_due()) is not None and due <= time.monotonic():
                partition = sent % len(producers)
                producers[partition].send(requests[partition])
                waiting[partition].append(due)
                sent += 1
    return samples
