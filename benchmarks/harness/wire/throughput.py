"""Closed-loop producers and consumers, which run as fast as the broker responds."""
import itertools
import math
import select
import selectors
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, closing
from typing import TypedDict

from .admin import leaders
from .batches import batch, records_per_batch, scan
from .messages import FETCH, PRODUCE, check_produced, fetch_body, fetched_partitions, frame, produce_body
from .network import Channel, open_channel

RESPONSE_TIMEOUT = 60
FETCH_WAIT_MS = 500


class Produced(TypedDict):
    records: int
    bytes: int
    seconds: float
    requests: int


class Consumed(TypedDict):
    records: int
    bytes: int
    seconds: float
    offsets: dict[int, int]


class _Producer:
    """One connection that cycles through prepared requests for its partitions."""

    def __init__(self, channel: Channel, topic: str, partitions: list[int], batches: list[bytes], per_request: int, acks: int) -> None:
        self.channel, self.in_flight, self.per_request = channel, 0, min(per_request, len(partitions))
        contents = zip(itertools.cycle(partitions), itertools.cycle(batches))
        requests = [frame(PRODUCE, 7, index, produce_body(topic, itertools.islice(contents, self.per_request), acks))
                    for index in range(math.ceil(len(partitions) / per_request))]
        self.request_bytes, self.requests = len(requests[0]), itertools.cycle(requests)


def produce(bootstrap: str, topic: str, total_bytes: float, batch_bytes: int, record_bytes: int, acks: int = -1, per_request: int = 1,
            connections: int = 1, in_flight: int = 5, seconds: float = math.inf, on_start: Callable[[], None] = lambda: None,
            prepared_batch: bytes | None = None) -> Produced:
    """Sends about `total_bytes`, for at most `seconds`, on `connections` per leader, and waits for every response.

    `on_start` is called when the connections and the requests are ready, and the clock starts.
    `prepared_batch` replaces the batches that are generated from `batch_bytes` and `record_bytes`.
    """
    per_batch = scan(memoryview(prepared_batch), 0)[1] if prepared_batch else records_per_batch(batch_bytes, record_bytes)
    batches = [prepared_batch] if prepared_batch else [batch(per_batch, record_bytes, seed) for seed in range(4)]
    sent = Produced(records=0, bytes=0, seconds=0, requests=0)
    with ExitStack() as stack, selectors.DefaultSelector() as selector:
        producers = [
            _Producer(stack.enter_context(closing(open_channel(address))), topic, led[i::connections] or led, batches, per_request, acks)
            for address, led in sorted(leaders(bootstrap, topic).items()) for i in range(connections)]
        max_requests = max(1, total_bytes / sum(producer.request_bytes for producer in producers)) * len(producers)
        on_start()
        start, acknowledged = time.perf_counter(), 0

        def fill(producer: _Producer) -> int:
            """Sends until the connection's window is full, and returns the events to wait for."""
            while producer.in_flight < in_flight and sent["requests"] + 1 <= max_requests and time.perf_counter() - start < seconds:
                producer.channel.send(next(producer.requests))
                producer.in_flight += 1
                sent["requests"] += 1
                sent["bytes"] += producer.request_bytes
                sent["records"] += producer.per_request * per_batch
            return selectors.EVENT_READ | (selectors.EVENT_WRITE if producer.channel.unsent else 0)

        for producer in producers:
            selector.register(producer.channel, fill(producer), producer)
        while acknowledged < sent["requests"]:
            if not (ready := selector.select(RESPONSE_TIMEOUT)):
                raise TimeoutError(f"No Produce response for {RESPONSE_TIMEOUT} s")
            for key, events in ready:
                producer = key.data
                if events & selectors.EVENT_WRITE:
                    producer.channel.flush()
                if events & selectors.EVENT_READ:
                    for response in producer.channel.responses():
                        check_produced(response)
                        producer.in_flight -= 1
                        acknowledged += 1
                if (wanted := fill(producer)) != key.events:
                    selector.modify(producer.channel, wanted, producer)
        sent["seconds"] = time.perf_counter() - start
    return sent


class Fetcher:
    """Reads the partitions of one leader, with one fetch in flight."""

    def __init__(self, channel: Channel, topic: str, offsets: dict[int, int], partition_bytes: int = 1 << 20,
                 max_bytes: int = 50 << 20) -> None:
        self.channel, self.topic, self.offsets = channel, topic, offsets
        self.partition_bytes, self.max_bytes = partition_bytes, max_bytes
        self.is_drained = False

    def fetch(self) -> None:
        self.channel.send(frame(FETCH, 11, 1, fetch_body(self.topic, self.offsets, self.partition_bytes, self.max_bytes, FETCH_WAIT_MS)))

    def receive(self) -> Iterator[tuple[int, int, int]]:
        """Yields each partition that has new records, with their count and size. Sends the next fetch after a response."""
        for response in self.channel.responses():
            self.is_drained = True
            for partition, batches in fetched_partitions(response):
                self.offsets[partition], records, size = scan(batches, self.offsets[partition])
                if records:
                    self.is_drained = False
                    yield partition, records, size
            self.fetch()


def await_readable(channels: list[Channel], timeout: float | None = None) -> list[Channel]:
    """Flushes writable channels and returns readable ones. Uses select(2), because poll and epoll round up to milliseconds."""
    blocked = [channel for channel in channels if channel.unsent]
    readable, writable, _ = select.select(channels, blocked, [], RESPONSE_TIMEOUT if timeout is None else max(0, timeout))
    if timeout is None and not readable and not writable:
        raise TimeoutError(f"No response for {RESPONSE_TIMEOUT} s")
    for channel in writable:
        channel.flush()
    return readable


def consume(bootstrap: str, topic: str, start: Mapping[int, int] | None = None, partition_bytes: int = 1 << 20, max_bytes: int = 50 << 20,
            until: int | None = None, idle: float = 2.0) -> Consumed:
    """Reads all partitions from `start` (default 0) until it has `until` records, or the topic has had none for `idle` seconds."""
    read = Consumed(records=0, bytes=0, seconds=0, offsets={})
    with ExitStack() as stack:
        fetchers = {}
        for address, led in leaders(bootstrap, topic).items():
            channel = stack.enter_context(closing(open_channel(address)))
            fetchers[channel] = Fetcher(channel, topic, {p: (start or {}).get(p, 0) for p in led}, partition_bytes, max_bytes)
        first = last = time.perf_counter()
        for fetcher in fetchers.values():
            fetcher.fetch()
        while until is None or read["records"] < until:
            for channel in await_readable(list(fetchers)):
                for _, records, size in fetchers[channel].receive():
                    read["records"] += records
                    read["bytes"] += size
                    last = time.perf_counter()
            if time.perf_counter() - last > idle and all(fetcher.is_drained for fetcher in fetchers.values()):
                break
    read["seconds"] = last - first
    read["offsets"] = {partition: offset for fetcher in fetchers.values() for partition, offset in fetcher.offsets.items()}
    return read
