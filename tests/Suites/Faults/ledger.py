"""Writes to a cluster, remembers what it acknowledged, and checks that it serves exactly that."""
import itertools
import time
from collections.abc import Iterable, Mapping, Sequence

import records
from cluster import Cluster, led_by
from protocol import EARLIEST, Broker, Coordinator, Partition
from records import CorruptBatch, Producer, Record
from waiting import Failure, NotYet, expect, require, retry

RECORDS_PER_BATCH = 2
ONE_BATCH, WHOLE_LOG = 1, 1 << 20
"""Fetch sizes. With the first, the leader looks up every batch in its index."""


class Ledger:
    """The acknowledged records of one partition. Every value is unique."""

    def __init__(self, cluster: Cluster, partition: Partition, is_compacted: bool = False) -> None:
        self.cluster, self.partition, self.is_compacted = cluster, partition, is_compacted
        self.acknowledged: dict[int, Record] = {}
        self.start_offset = 0
        self._offsets_by_timestamp: dict[int, int] = {}
        self._unconfirmed: set[Record] = set()
        self._numbers = itertools.count()
        self._timestamp_ms = 0

    @property
    def end_offset(self) -> int:
        return max(self.acknowledged, default=-1) + 1

    def append(self, batches: int = 1, keys: Sequence[bytes | None] = (None,) * RECORDS_PER_BATCH) -> None:
        for _ in range(batches):
            self._append([self._new_record(key) for key in keys])

    def append_tombstone(self, key: bytes) -> None:
        self._append([Record(key, None)])

    def append_in_transaction(self, transactional_id: str, producer: Producer) -> dict[int, Record]:
        """Returns the records by offset. The caller adds them to `acknowledged` when the transaction commits."""
        batch = [self._new_record(None) for _ in range(RECORDS_PER_BATCH)]
        encoded = records.encode(batch, self._next_timestamp(), producer)
        offset = self.cluster.call_leader(Broker.produce, self.partition, encoded, transactional_id)
        return dict(enumerate(batch, offset))

    def delete_before(self, offset: int) -> None:
        self.cluster.call_leader(Broker.delete_records, self.partition, offset)
        self.start_offset = offset

    def value_at(self, offset: int) -> bytes:
        value = self.acknowledged[offset].value
        assert value is not None, "The record is a tombstone"
        return value

    def verify(self, fetch_bytes: int = WHOLE_LOG) -> None:
        """Reads as a read_committed consumer does. Errors are retried, but a wrong or skipped record fails immediately."""
        start = self.cluster.call_leader(Broker.list_offset, self.partition, EARLIEST)
        expect(start == self.start_offset, f"{self.partition} starts at offset {start} instead of {self.start_offset}")
        self.compare(self.consume(fetch_bytes), "a consumer")

    def verify_timestamps(self) -> None:
        """Looks up each batch by its timestamp, in a topic that is not compacted."""
        for timestamp, offset in self._offsets_by_timestamp.items():
            if offset >= self.start_offset:
                found = self.cluster.call_leader(Broker.list_offset, self.partition, timestamp)
                expect(found == offset, f"{self.partition}: ListOffsets returns {found} for the timestamp of offset {offset}")

    def consume(self, fetch_bytes: int = WHOLE_LOG) -> dict[int, Record]:
        consumed: dict[int, Record] = {}
        position = self.start_offset
        while position < self.end_offset:
            position = retry(self._poll, position, fetch_bytes, consumed)
        return consumed

    def compare(self, found: Mapping[int, Record], reader: str) -> None:
        for offset, record in found.items():
            is_right = record == self.acknowledged[offset] if offset in self.acknowledged else record in self._unconfirmed
            expect(is_right, f"{self.partition}: {reader} gets {record} at offset {offset}, instead of {self.acknowledged.get(offset)}")
        missing = sorted(self._retained() - found.keys())
        if missing:
            raise Failure(f"{self.partition}: {reader} misses {len(missing)} acknowledged records, at offsets {missing[0]}..{missing[-1]}")

    def _retained(self) -> set[int]:
        """Returns the offsets that must exist. No test runs for as long as delete.retention.ms, so they include tombstones."""
        offsets = sorted(offset for offset in self.acknowledged if offset >= self.start_offset)
        return set({self.acknowledged[offset].key: offset for offset in offsets}.values() if self.is_compacted else offsets)

    def _poll(self, position: int, fetch_bytes: int, consumed: dict[int, Record]) -> int:
        """Adds the records of one fetch to `consumed`, and returns the next position."""
        leader = self.cluster.leader(self.partition)
        fetched = leader.fetch(self.partition, position, fetch_bytes)
        upcoming, aborting = sorted(fetched.aborted, key=lambda transaction: transaction[1]), set()
        next_position = position
        try:
            for batch in records.decode(fetched.batches):
                while upcoming and upcoming[0][1] <= batch.last_offset:
                    aborting.add(upcoming.pop(0)[0])
                if batch.is_control:
                    aborting.discard(batch.producer_id)
                elif not (batch.is_transactional and batch.producer_id in aborting):
                    consumed.update((offset, record) for offset, record in batch.records.items() if offset >= next_position)
                next_position = max(next_position, batch.last_offset + 1)
        except CorruptBatch as error:
            require(next_position > position, f"{self.partition}: node {leader.node} serves damage at offset {position}: {error}")
        require(next_position > position,
                f"{self.partition}: node {leader.node} serves nothing at offset {position}, but acknowledged up to {self.end_offset - 1}")
        return next_position

    def _append(self, batch: list[Record]) -> None:
        timestamp = self._next_timestamp()
        encoded = records.encode(batch, timestamp)

        def attempt() -> int:
            leader = self.cluster.leader(self.partition)
            try:
                return leader.produce(self.partition, encoded)
            except NotYet:
                self._unconfirmed.update(batch)  # The retry may write a duplicate.
                raise

        offset = retry(attempt)
        expect(offset >= self.end_offset, f"{self.partition} assigns offset {offset} again; it acknowledged up to {self.end_offset - 1}")
        self.acknowledged.update(enumerate(batch, offset))
        if batch[0] not in self._unconfirmed:
            self._offsets_by_timestamp[timestamp] = offset

    def _new_record(self, key: bytes | None) -> Record:
        return Record(key, f"<record {next(self._numbers)} of {self.partition}>".encode())

    def _next_timestamp(self) -> int:
        self._timestamp_ms = max(self._timestamp_ms + 1, int(time.time() * 1000))
        return self._timestamp_ms


class GroupOffsets:
    """The committed offsets of enough groups to use each partition of __consumer_offsets."""

    def __init__(self, cluster: Cluster, partition: Partition) -> None:
        self._cluster, self._partition = cluster, partition
        self._committed = {f"group-{number}": 0 for number in range(3)}

    def commit(self) -> None:
        for group, offset in self._committed.items():
            self._cluster.call_coordinator(Broker.commit_offset, Coordinator.Group, group, self._partition, offset + 1)
            self._committed[group] = offset + 1

    def verify(self) -> None:
        for group, offset in self._committed.items():
            found = self._cluster.call_coordinator(Broker.committed_offset, Coordinator.Group, group, self._partition)
            expect(found == offset, f"{group} has the offset {found}, but committed {offset}")


def create_ledgers(cluster: Cluster, topic: str, replicas: Sequence[Sequence[int]],
                   configs: Mapping[str, object] | None = None) -> list[Ledger]:
    is_compacted = (configs or {}).get("cleanup.policy") == "compact"
    return [Ledger(cluster, partition, is_compacted) for partition in cluster.create_topic(topic, replicas, configs)]


def append_to_all(ledgers: Iterable[Ledger], batches: int = 1) -> None:
    for ledger in ledgers:
        ledger.append(batches)


def verify_all(ledgers: Iterable[Ledger]) -> None:
    for ledger in ledgers:
        ledger.verify()


def wait_for_retention(cluster: Cluster, node: int) -> None:
    """Waits until the node has applied retention, which shows in a topic whose records expire immediately."""
    (ledger,) = create_ledgers(cluster, "expiring", [led_by(node)], {"retention.ms": 1})
    ledger.append()
    retry(lambda: require(cluster.broker(node).list_offset(ledger.partition, EARLIEST) > 0, f"node {node} does not apply retention"))


def run_transactions(cluster: Cluster, transactional_id: str, ledgers: Sequence[Ledger], commits: Iterable[bool]) -> None:
    """Runs one transaction over all the partitions for each element of `commits`, and commits or aborts it."""
    partitions = [ledger.partition for ledger in ledgers]
    producer = cluster.call_coordinator(Broker.init_producer, Coordinator.Transaction, transactional_id)
    for commit in commits:
        cluster.call_coordinator(Broker.add_to_transaction, Coordinator.Transaction, transactional_id, producer, partitions)
        written = [ledger.append_in_transaction(transactional_id, producer) for ledger in ledgers]
        cluster.call_coordinator(Broker.end_transaction, Coordinator.Transaction, transactional_id, producer, commit)
        producer = producer._replace(sequence=producer.sequence + RECORDS_PER_BATCH)
        if commit:
            for ledger, batch in zip(ledgers, written):
                ledger.acknowledged.update(batch)
