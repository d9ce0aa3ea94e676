"""Producers of prepared batches that cost little CPU beside the broker under test, with transactions or without: what is measured is the broker.

They are idempotent, so that each batch has a producer epoch and a sequence of its own: only the header is written anew, and its checksum combined with that of the records.
Versions: Produce 12 and EndTxn 5, which Apache Kafka's clients use with `transaction.version` 2.
"""
import collections, socket, struct, threading, time

import wire

PRODUCE, FIND_COORDINATOR, INIT_PRODUCER_ID, END_TXN = 0, 10, 22, 26
TRANSACTIONAL = 16  # of a batch's attributes
COME_AGAIN = {6, 14, 15, 16, 19, 45, 51}  # no leader or coordinator yet, too few in sync, out of order behind a refused batch, the transaction before not ended yet
HEADER = ">hiqqqhii"  # of a batch, from behind its checksum to its records


def unsigned_varint(n):
    out = bytearray()
    while n > 127:
        out.append(n & 127 | 128)
        n >>= 7
    return bytes(out) + bytes([n])


def compact(text):
    return b"\0" if text is None else unsigned_varint(len(text) + 1) + text.encode()


def call(s, api, version, body):
    """One request of a flexible version; the answer behind its header."""
    send(s, api, version, body)
    return receive(s)


def framed(api, version, *parts):
    header = struct.pack(">hhi", api, version, 7) + wire._str("load") + b"\0"
    return [struct.pack(">i", len(header) + sum(map(len, parts))) + header, *parts]


def send(s, api, version, *parts):
    send_parts(s, framed(api, version, *parts))


def send_parts(s, parts):
    left = list(map(memoryview, parts))
    while left:
        sent = s.sendmsg(left)
        while left and sent >= len(left[0]):
            sent -= len(left.pop(0))
        if sent:
            left[0] = left[0][sent:]


def receive(s):
    r = wire.Reader(wire._exactly(s, struct.unpack(">i", wire._exactly(s, 4))[0]))
    r.i = 5
    return r


class PreparedBatch:
    """The records of one batch, whose header is written for each producer, epoch and sequence."""

    def __init__(self, records, record_bytes):
        whole = wire.batch(records, record_bytes)
        _, self.last, self.first_time, self.last_time, *_ = struct.unpack_from(HEADER, whole, 21)
        self.records, self.count = whole[61:], records
        self.crc = wire.crc32c(self.records)
        self.shifted = [shifted(1 << bit, len(self.records)) for bit in range(32)]

    def header(self, attributes, producer, epoch, sequence):
        part = struct.pack(HEADER, attributes, self.last, self.first_time, self.last_time, producer, epoch, sequence, self.count)
        crc, before = self.crc, wire.crc32c(part)
        for bit in range(32):
            if before >> bit & 1:
                crc ^= self.shifted[bit]
        return struct.pack(">qiibI", 0, 9 + len(part) + len(self.records), -1, 2, crc) + part


def shifted(crc, zeros):
    """What a checksum becomes when so many bytes follow, but for what these bytes add."""
    for _ in range(zeros):
        crc = wire._T[crc & 255] ^ (crc >> 8)
    return crc


class Producer:
    """An idempotent producer, with transactions when it has an id: up to five requests wait at each leader, each for up to eight of its partitions."""

    IN_FLIGHT, PARTITIONS = 5, 8

    def __init__(self, bootstrap, topic, batch, transactional_id=None, leaders=None):
        self.topic, self.batch, self.id = topic, batch, transactional_id
        self.leaders = [Leader(address, parts) for address, parts in sorted((leaders or wire.leaders(bootstrap, topic)).items())]
        self.coordinator, self.sequences, self.turn, self.bytes = self.find_coordinator(bootstrap), collections.Counter(), 0, 0
        r = self.insist(INIT_PRODUCER_ID, 4, compact(transactional_id) + struct.pack(">iqh", 60000, -1, -1) + b"\0")
        self.producer, self.epoch = r.take("qh")

    def find_coordinator(self, bootstrap):
        """A connection to the coordinator of the transactional id, or else to any node."""
        s = wire.connect(bootstrap.split(",")[0], 30)
        while self.id:
            r = wire.call(s, FIND_COORDINATOR, 1, wire._str(self.id) + b"\1")
            error, _, _, host, port = r.take("ih")[1], r.str(), r.take("i"), r.str(), r.take("i")
            if not error:
                s.close()
                return wire.connect("%s:%d" % (host, port), 30)
            check(error)
        return s

    def insist(self, api, version, body):
        while True:
            r = call(self.coordinator, api, version, body)
            error = r.take("ih")[1]
            if not error:
                return r
            check(error)

    def send(self):
        """The next request to the leader whose turn it is, which first answers an earlier one when many wait."""
        leader = self.leaders[self.turn % len(self.leaders)]
        self.turn += 1
        if len(leader.waiting) == self.IN_FLIGHT:
            self.hear(leader)
        body = self.next_request(leader)
        send(leader.socket, PRODUCE, 12, *body)
        leader.waiting.append(body)
        self.bytes += sum(map(len, body))

    def next_request(self, leader):
        """-> the parts of its body"""
        parts = [leader.next() for _ in range(min(self.PARTITIONS, len(leader.partitions)))]
        body = [compact(self.id) + struct.pack(">hi", -1, 30000) + b"\2" + compact(self.topic) + unsigned_varint(len(parts) + 1)]
        for partition in parts:
            header = self.batch.header(TRANSACTIONAL if self.id else 0, self.producer, self.epoch, self.sequences[partition])
            self.sequences[partition] += self.batch.count
            body += struct.pack(">i", partition) + unsigned_varint(len(header) + len(self.batch.records) + 1) + header, self.batch.records, b"\0"
        return [*body, b"\0\0"]

    def hear(self, leader):
        """The oldest answer. What was refused for now is sent again, in order, when nothing else is on its way."""
        again = [leader.waiting.popleft()]
        if not refusal(receive(leader.socket)):
            return
        while leader.waiting:
            body = leader.waiting.popleft()
            if refusal(receive(leader.socket)):
                again.append(body)
        for body in again:
            while True:
                send(leader.socket, PRODUCE, 12, *body)
                if not refusal(receive(leader.socket)):
                    break

    def flush(self):
        for leader in self.leaders:
            while leader.waiting:
                self.hear(leader)

    def commit(self):
        self.flush()
        r = self.insist(END_TXN, 5, compact(self.id) + struct.pack(">qhb", self.producer, self.epoch, 1) + b"\0")
        self.producer, self.epoch = r.take("qh")
        self.sequences.clear()

    def close(self):
        for s in (self.coordinator, *(leader.socket for leader in self.leaders)):
            s.close()


class Leader:
    """The connection to a node, the partitions that it leads, and the requests that it has not answered."""

    def __init__(self, address, partitions):
        self.socket, self.partitions, self.turn, self.waiting = wire.connect(address, 30), partitions, 0, collections.deque()
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 4 << 20)

    def next(self):
        self.turn += 1
        return self.partitions[self.turn % len(self.partitions)]


def check(error):
    """Waits a moment after an error that passes; others are raised."""
    if error not in COME_AGAIN:
        raise RuntimeError("error %d" % error)
    time.sleep(0.002)


def refusal(r):
    """Whether one of the partitions refused its batch for now."""
    refused = 0
    for _ in range(r.take("b") - 1):
        skip(r, r.take("b") - 1)
        for _ in range(r.take("b") - 1):
            refused = r.take("ihqqq")[1] or refused
            if r.take("b") > 1:
                raise RuntimeError("records were refused")
            skip(r, r.take("b") - 1)
            skip_tags(r)
        skip_tags(r)
    if refused:
        check(refused)
    return refused


def skip(r, size):
    r.i += max(0, size)


def skip_tags(r):
    for _ in range(r.take("b")):
        r.take("b")
        skip(r, r.take("b"))


def together(count, work):
    """Runs work(0) to work(count - 1) at once, and raises what one of them raised."""
    errors = []

    def run(i):
        try:
            work(i)
        except Exception as e:
            errors.append(e)

    threads = [threading.Thread(target=run, args=(i,)) for i in range(count)]
    for t in threads:
        t.start()
    for t in threads:
        t.join()
    if errors:
        raise errors[0]


def produce(bootstrap, topic, batch, seconds, transaction_seconds=None, producers=4):
    """Several producers at once for some seconds, which commit as often as told, or have no transactions. -> bytes, seconds."""
    made = [Producer(bootstrap, topic, batch, transaction_seconds and "load-%d" % i) for i in range(producers)]
    done = produce_more(made, seconds, transaction_seconds)
    for p in made:
        p.close()
    return done


def produce_more(made, seconds, transaction_seconds=None):
    """The same with producers that stay connected. -> bytes, seconds."""
    before, start = sum(p.bytes for p in made), time.perf_counter()

    def run(i):
        while time.perf_counter() < start + seconds:
            begun = time.perf_counter()
            while time.perf_counter() < begun + (transaction_seconds or seconds):
                made[i].send()
            made[i].commit() if transaction_seconds else made[i].flush()

    together(len(made), run)
    return sum(p.bytes for p in made) - before, time.perf_counter() - start


def transact(bootstrap, topic, batch, transactions, ids, producers=8):
    """Small transactions, one request to each leader in each, spread over so many transactional ids; up to eight of these at once."""
    leaders = wire.leaders(bootstrap, topic)

    def run(i):
        for id in range(i, ids, producers):
            p = Producer(bootstrap, topic, batch, "id-%d-of-%d" % (id, ids), leaders)
            for _ in range(transactions // ids):
                for _ in p.leaders:
                    p.send()
                p.commit()
            p.close()

    together(min(producers, ids), run)
