"""A consumer group (KIP-848) whose only member tails a topic through fetch sessions, and verifies every batch."""
import asyncio
import importlib
import socket
import struct
import time
from collections import defaultdict, deque
from collections.abc import Callable, Coroutine
from contextlib import ExitStack
from typing import NamedTuple

import wire
from wire.batches import HEADER_BYTES, LENGTH_PREFIX_BYTES
from wire.messages import array, fetched_partitions
from wire.throughput import FETCH_WAIT_MS, RESPONSE_TIMEOUT

from .connections import NO_TAGS, Connection, back_off, commit_error, compact, encode_offsets
from .tally import Tally
from .templates import CONTROL, MAGIC_POSITION, Template

consumer_members = importlib.import_module("consumer_members")  # The module is untyped.

OFFSET_COMMIT, OFFSET_FETCH = 8, 9
PARTITION_BYTES, FETCH_BYTES = 1 << 20, 50 << 20
POLL_INTERVAL = 0.02
BATCH_HEADER = struct.Struct(">qi9xhi16xq")  # base offset, length, attributes, last offset delta, producer id
FETCH_PARTITION = struct.Struct(">iiqqi")


class Batch(NamedTuple):
    partition: int
    template: Template
    due: float  # The intended send time, on the clock of time.monotonic.


class DeliveryError(Exception):
    """A record was lost, repeated, reordered or changed."""


class Group:
    def __init__(self, bootstrap: str, name: str, topic: str, tally: Callable[[], Tally], resources: ExitStack, *,
                 read_committed: bool) -> None:
        self.name, self.topic, self._tally, self._read_committed = name, topic, tally, read_committed
        self.on_batch: Callable[[Batch, int, float], None] = lambda _batch, _next_offset, _now: None
        self.expected: dict[tuple[int, int], deque[tuple[Batch, bytes]]] = defaultdict(deque)
        """The batches that were sent and have not arrived, by partition and producer id."""
        self._leaders = wire.leaders(bootstrap, topic)
        self._connections = {address: Connection(address, resources) for address in self._leaders}
        self._positions = self._end_offsets()
        self._initial, self._committed = dict(self._positions), dict(self._positions)
        coordinator = consumer_members.coordinator_of(bootstrap, name)
        self._coordinator = Connection(coordinator, resources)
        self._member = consumer_members.Member(coordinator, name, topic)
        resources.callback(self._member.leave)
        self._join()

    @property
    def membership(self) -> bytes:
        """The member's epoch, id and instance id, as both kinds of offset commit have them."""
        return struct.pack(">i", self._member.epoch) + compact(self._member.id) + compact(None)

    def tasks(self) -> list[Coroutine[None, None, None]]:
        return [self._send_heartbeats(), *map(self._tail, self._leaders)]

    async def commit_every(self, interval: float) -> None:
        while True:
            await asyncio.sleep(interval)
            if moved := {partition: offset for partition, offset in self._positions.items() if offset != self._committed[partition]}:
                body = NO_TAGS + compact(self.name) + self.membership + encode_offsets(self.topic, moved)
                while error := commit_error(await self._coordinator.request(OFFSET_COMMIT, 9, body)):
                    await back_off("OffsetCommit", error)
                self._committed.update(moved)
                self._tally().offset_commits += 1

    async def verify(self) -> None:
        """Waits until the group has read and committed the whole log, which also reveals a duplicate after the last batch."""
        if missing := sum(map(len, self.expected.values())):
            raise DeliveryError(f"{self.name} has not received {missing} batches")
        deadline = time.monotonic() + RESPONSE_TIMEOUT
        while not self._positions == self._end_offsets() == await self._fetch_committed():
            if time.monotonic() > deadline:
                raise DeliveryError(f"The committed offsets of {self.name} are not the end offsets of {self.topic}")
            await asyncio.sleep(POLL_INTERVAL)

    def _end_offsets(self) -> dict[int, int]:
        return {partition: offset for address, led in self._leaders.items()
                for partition, offset in wire.end_offsets(address, self.topic, led).items()}

    async def _fetch_committed(self) -> dict[int, int]:
        partitions = array(struct.pack(">i", partition) for partition in self._positions)
        body = wire.string(self.name) + array([wire.string(self.topic) + partitions])
        response = wire.Reader(await self._coordinator.request(OFFSET_FETCH, 5, body))
        committed = dict(self._initial)  # A partition without new records gets no commit.
        for _ in range(response.take("8xi")):
            response.str()
            for _ in range(response.take("i")):
                (partition, offset), _metadata, error = response.take("iq4x"), response.str(), response.take("h")
                if not error:
                    committed[partition] = max(offset, committed[partition])
        return committed

    def _join(self) -> None:
        deadline = time.monotonic() + RESPONSE_TIMEOUT
        while len(self._member.told or ()) < len(self._positions):
            if time.monotonic() > deadline:
                raise TimeoutError(f"{self.name} was not assigned all partitions of {self.topic} within {RESPONSE_TIMEOUT} s")
            time.sleep(POLL_INTERVAL)
            self._heartbeat()

    def _heartbeat(self) -> float:
        """Blocks until the response has arrived, and returns the time until the next heartbeat."""
        self._member.heartbeat()
        while (interval := self._member.hear()) is None:
            if not self._member.socket.recv(1, socket.MSG_PEEK):
                raise ConnectionError(f"The coordinator of {self.name} closed the connection")
        return float(interval)

    async def _send_heartbeats(self) -> None:
        while True:
            await asyncio.sleep(await asyncio.to_thread(self._heartbeat))

    async def _tail(self, address: str) -> None:
        connection, moved, session, epoch = self._connections[address], self._leaders[address], 0, 0
        topic, no_topics, rack = wire.string(self.topic), array([]), wire.string("")
        while True:
            partitions = [FETCH_PARTITION.pack(partition, -1, self._positions[partition], -1, PARTITION_BYTES) for partition in moved]
            body = struct.pack(">iiiibii", -1, FETCH_WAIT_MS, 1, FETCH_BYTES, self._read_committed, session, epoch)
            body += (array([topic + array(partitions)]) if moved else no_topics) + no_topics + rack
            response = await connection.request(wire.FETCH, 11, body)
            now = time.monotonic()
            moved = [partition for partition, batches in fetched_partitions(response) if self._receive(partition, bytes(batches), now)]
            session, epoch = struct.unpack_from(">i", response, 10)[0], epoch + 1
            if not session:
                raise RuntimeError(f"{address} did not create a fetch session")
            self._tally().fetch_requests += 1

    def _receive(self, partition: int, batches: bytes, now: float) -> bool:
        """Returns whether the position has moved."""
        start, offset = 0, self._positions[partition]
        while start + HEADER_BYTES <= len(batches):
            base, length, attributes, last_delta, producer_id = BATCH_HEADER.unpack_from(batches, start)
            if (end := start + LENGTH_PREFIX_BYTES + length) > len(batches):
                break
            if base != offset:
                raise DeliveryError(f"{self.name} expected offset {offset} of {self.topic}-{partition}, but received {base}")
            offset = self._positions[partition] = base + last_delta + 1
            if not attributes & CONTROL:
                expected = self.expected[partition, producer_id]
                if not expected or expected[0][1] != batches[start + MAGIC_POSITION:end]:
                    raise DeliveryError(f"The batch at offset {base} of {self.topic}-{partition} is not the next that its producer sent")
                self.on_batch(expected.popleft()[0], offset, now)
            start = end
        return start > 0
