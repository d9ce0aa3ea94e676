"""Idempotent and transactional producers, with the requests of Kafka's clients under `transaction.version` 2."""
import asyncio
import importlib
import struct
import time
from collections import Counter
from collections.abc import Callable, Mapping
from contextlib import ExitStack, closing

import wire

from .connections import (
    FLEXIBLE_HEADER_BYTES,
    NO_TAGS,
    Connection,
    back_off,
    commit_error,
    compact,
    compact_count,
    encode_offsets,
    first_error,
)
from .groups import Batch, Group
from .tally import Tally
from .templates import Stamp

transactional_load = importlib.import_module("transactional_load")  # These modules are untyped.
consumer_members = importlib.import_module("consumer_members")

END_TXN, TXN_OFFSET_COMMIT = 26, 28
MAX_IN_FLIGHT = 5
PRODUCED_PARTITION = struct.Struct(">4xh26xB")


class Producer:
    """Writes to the topic of `readers`, and registers each batch with them."""

    def __init__(self, bootstrap: str, readers: list[Group], tally: Callable[[], Tally], resources: ExitStack,
                 transactional_id: str | None = None) -> None:
        self._readers, self._tally, self._transactional_id = readers, tally, transactional_id
        self.leaders = wire.leaders(bootstrap, readers[0].topic)
        with closing(transactional_load.Producer(bootstrap, readers[0].topic, None, transactional_id, self.leaders)) as initialized:
            self._id, self._epoch = initialized.producer, initialized.epoch
            self._coordinator_address = "{}:{}".format(*initialized.coordinator.getpeername())
        self._connections = {address: (Connection(address, resources), asyncio.Semaphore(MAX_IN_FLIGHT)) for address in self.leaders}
        self._sequences: Counter[int] = Counter()
        self._head = NO_TAGS + compact(transactional_id) + struct.pack(">hi", -1, 30000) + compact_count(1) + compact(readers[0].topic)

    async def send(self, leader: str, batches: list[Batch]) -> None:
        """Sends one request with acks=all as soon as the connection's window permits, and waits for the acknowledgement."""
        connection, window = self._connections[leader]
        async with window:
            body = self._encode(batches)
            while error := first_error(await connection.request(wire.PRODUCE, 12, body), FLEXIBLE_HEADER_BYTES, PRODUCED_PARTITION):
                await self._back_off("Produce", error)

    def _encode(self, batches: list[Batch]) -> bytes:
        stamp = Stamp(int(time.time() * 1000), self._id, self._epoch, self._transactional_id is not None)
        parts, tally = [self._head, compact_count(len(batches))], self._tally()
        for batch in batches:
            partition, template, _ = batch
            encoded = template.encode(stamp, self._sequences[partition])
            self._sequences[partition] += template.records
            parts += partition.to_bytes(4), template.prefix, encoded, NO_TAGS
            for reader in self._readers:
                reader.expected[partition, self._id].append((batch, encoded))
            tally.batch_sizes[template.size] += 1
        tally.produce_requests += 1
        return b"".join([*parts, NO_TAGS, NO_TAGS])

    async def _back_off(self, request: str, error: int) -> None:
        self._tally().retries += 1
        await back_off(request, error)


class TransactionalProducer(Producer):
    def __init__(self, bootstrap: str, readers: list[Group], tally: Callable[[], Tally], resources: ExitStack, transactional_id: str,
                 source: Group) -> None:
        super().__init__(bootstrap, readers, tally, resources, transactional_id)
        self._source = source
        self._coordinator = Connection(self._coordinator_address, resources)
        self._group_coordinator = Connection(consumer_members.coordinator_of(bootstrap, source.name), resources)

    async def commit(self, offsets: Mapping[int, int]) -> None:
        """Adds the source group's offsets to the transaction, and commits it. Every `send` must have returned."""
        name, producer = NO_TAGS + compact(self._transactional_id), struct.pack(">qh", self._id, self._epoch)
        body = name + compact(self._source.name) + producer + self._source.membership + encode_offsets(self._source.topic, offsets)
        while error := commit_error(await self._group_coordinator.request(TXN_OFFSET_COMMIT, 5, body)):
            await self._back_off("TxnOffsetCommit", error)
        while True:
            response = await self._coordinator.request(END_TXN, 5, name + producer + b"\1" + NO_TAGS)
            error, producer_id, epoch = struct.unpack_from(">4xhqh", response, FLEXIBLE_HEADER_BYTES)
            if not error:
                break
            await self._back_off("EndTxn", error)
        self._id, self._epoch = producer_id, epoch
        self._sequences.clear()
