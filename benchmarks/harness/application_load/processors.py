"""The transactional stage of a read-process-write load."""
import asyncio
import itertools
import time
from collections import defaultdict
from collections.abc import Callable

from wire.latencies import Sample

from .groups import Batch
from .producers import TransactionalProducer
from .tally import Tally


class Processor:
    """Copies the batches that it has read to the same partitions of another topic, and commits their offsets with them."""

    def __init__(self, producer: TransactionalProducer, tally: Callable[[], Tally]) -> None:
        self._producer, self._tally = producer, tally
        self._batches: dict[int, list[Batch]] = defaultdict(list)
        self._offsets: dict[int, int] = {}

    def add(self, batch: Batch, next_offset: int) -> None:
        self._batches[batch.partition].append(batch)
        self._offsets[batch.partition] = next_offset

    async def run(self, delay: float, interval: float) -> None:
        """Starts a transaction every `interval`, or when the previous one ends if that takes longer."""
        start = time.monotonic() + delay
        while True:
            await asyncio.sleep(start - time.monotonic())
            start = time.monotonic()
            if self._offsets:
                batches, offsets, self._batches, self._offsets = self._batches, self._offsets, defaultdict(list), {}
                await asyncio.gather(*(self._write(leader, [batches[partition] for partition in led])
                                       for leader, led in self._producer.leaders.items()))
                await self._producer.commit(offsets)
                self._tally().transactions.append(Sample(start, time.monotonic() - start))
            start += interval

    async def _write(self, leader: str, partitions: list[list[Batch]]) -> None:
        """A request holds one batch per partition. Only one is in flight, so that a retry cannot reorder the batches."""
        for batches in itertools.zip_longest(*partitions):
            await self._producer.send(leader, [batch for batch in batches if batch])
