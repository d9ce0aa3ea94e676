"""Members of share groups (KIP-932) that read and acknowledge, but do not look into records: what is measured is the broker.

Versions: ShareGroupHeartbeat 1, ShareFetch 2 and ShareAcknowledge 2. As Kafka's own consumer, a member has one request at a time on its way to a node, asks for up to 500 records (`max.poll.records`), and acknowledges them with its next fetch or by a request of its own.
"""
import struct, time, uuid

import wire
from consumer_members import coordinator_of, read_count, read_partitions, read_text
from transactional_load import COME_AGAIN, call, compact, send, skip_tags, together, unsigned_varint

ALTER_CONFIGS, HEARTBEAT, FETCH, ACKNOWLEDGE = 44, 76, 78, 79
GROUP = 32  # among resources that have settings
ACCEPT, REJECT = 1, 3
MAX_RECORDS = 500
EXACTLY = 1  # not a whole batch when that is more (KIP-1206)
MAX_BYTES = 50 << 20


def begin_at_earliest(bootstrap, group):
    """Has a group read its topics from their beginnings."""
    s = wire.connect(bootstrap.split(",")[0], 30)
    r = call(s, ALTER_CONFIGS, 1, b"\2" + struct.pack(">b", GROUP) + compact(group) + b"\2" + compact("share.auto.offset.reset") + b"\0" + compact("earliest") + b"\0\0\0\0")
    r.take("i"), read_count(r)
    if error := r.take("h"):
        raise RuntimeError("settings of group %s: error %d %s" % (group, error, read_text(r)))
    s.close()


class Member:
    """One member, which reads from the leader of all its partitions."""

    def __init__(self, bootstrap, group, topic, max_records):
        self.group, self.topic, self.id, self.epoch, self.session, self.max_records = group, topic, str(uuid.uuid4()), 0, 0, max_records
        self.coordinator = wire.connect(coordinator_of(bootstrap, group), 30)
        self.socket = wire.connect(bootstrap.split(",")[0], 30)
        self.partitions, self.buffer = set(), bytearray(1 << 20)
        self.records = self.bytes = 0

    def heartbeat(self):
        r = call(self.coordinator, HEARTBEAT, 1, compact(self.group) + compact(self.id) + struct.pack(">i", self.epoch) + b"\0" + (b"\0" if self.epoch else b"\2" + compact(self.topic)) + b"\0")
        error, message = r.take("ih")[1], read_text(r)
        if error and error not in COME_AGAIN:
            raise RuntimeError("heartbeat of a share member: error %d %s" % (error, message))
        if not error:
            read_text(r)
            self.epoch = r.take("ii")[0]
            if r.take("b") >= 0:
                self.partitions = read_partitions(r)

    def request(self, api, head, acknowledgements, tail):
        """One request of the session. `acknowledgements`: by partition, the ranges that the member has, with what it says of them."""
        topics = {}
        for (topic, partition), ranges in acknowledgements.items():
            said = b"".join(struct.pack(">qq", first, last) + unsigned_varint(len(types) + 1) + types + b"\0" for first, last, types in ranges)
            topics.setdefault(topic, []).append(struct.pack(">i", partition) + unsigned_varint(len(ranges) + 1) + said + b"\0")
        body = unsigned_varint(len(topics) + 1) + b"".join(topic + unsigned_varint(len(parts) + 1) + b"".join(parts) + b"\0" for topic, parts in topics.items())
        send(self.socket, api, 2, compact(self.group) + compact(self.id) + struct.pack(">i", self.session) + head + b"\0" + body + tail)
        self.session += 1
        return self.receive()

    def receive(self):
        size, = struct.unpack(">i", wire._exactly(self.socket, 4))
        if size > len(self.buffer):
            self.buffer = bytearray(size)
        view, got = memoryview(self.buffer)[:size], 0
        while got < size:
            read = self.socket.recv_into(view[got:])
            if not read:
                raise ConnectionError("closed by the broker")
            got += read
        r = wire.Reader(view)
        r.i = 5
        if error := r.take("ih")[1]:
            raise RuntimeError("share session: error %d %s" % (error, read_text(r)))
        read_text(r)
        r.take("i")
        return r

    def fetch(self, acknowledgements):
        """-> the ranges of records that the member has now, by partition."""
        if not self.session:
            acknowledgements = {partition: [] for partition in self.partitions}
        r = self.request(FETCH, struct.pack(">iiiiib", 500, 1, MAX_BYTES, self.max_records, self.max_records, EXACTLY if self.max_records < MAX_RECORDS else 0), acknowledgements, b"\1\0")
        acquired = {}
        for _ in range(read_count(r)):
            topic = bytes(r.b[r.i:r.i + 16])
            r.i += 16
            for _ in range(read_count(r)):
                partition = r.take("i")
                self.check(r), self.check(r)
                r.take("ii"), skip_tags(r)
                size = max(0, read_count(r))
                r.i += size
                self.bytes += size
                ranges = []
                for _ in range(read_count(r)):
                    first, last, _ = r.take("qqh")
                    skip_tags(r)
                    ranges.append((first, last))
                if ranges:
                    acquired[topic, partition] = ranges
                skip_tags(r)
            skip_tags(r)
        return acquired

    def acknowledge(self, acknowledgements):
        r = self.request(ACKNOWLEDGE, b"", acknowledgements, b"\0")
        for _ in range(read_count(r)):
            r.i += 16
            for _ in range(read_count(r)):
                r.take("i")
                self.check(r)
                r.take("ii"), skip_tags(r), skip_tags(r)
            skip_tags(r)

    @staticmethod
    def check(r):
        error, message = r.take("h"), read_text(r)
        if error:
            raise RuntimeError("share partition: error %d %s" % (error, message))


def join(bootstrap, group, topic, partitions, count, max_records=MAX_RECORDS):
    """Members of a new group, when each partition has one that reads it from the beginning."""
    begin_at_earliest(bootstrap, group)
    members = [Member(bootstrap, group, topic, max_records) for _ in range(count)]
    end = time.time() + 60
    while time.time() < end:
        for m in members:
            m.heartbeat()
        if all(m.partitions for m in members) and len(set().union(*(m.partitions for m in members))) == partitions:
            return members
        time.sleep(0.2)
    raise TimeoutError("the share group did not get its partitions")


def read(members, seconds, is_apart, types_of):
    """All members read and acknowledge for some time. -> records acknowledged, bytes, seconds.

    is_apart     acknowledgements are requests by themselves, not part of the next fetch
    types_of     what is said of so many records next to each other
    """
    start = time.perf_counter()
    before = sum(m.records for m in members), sum(m.bytes for m in members)

    def run(i):
        m, said = members[i], {}
        while time.perf_counter() < start + seconds or said:
            acquired = m.fetch({} if is_apart else said) if time.perf_counter() < start + seconds else m.acknowledge(said) or {}
            said = {partition: [(first, last, types_of(last - first + 1)) for first, last in ranges] for partition, ranges in acquired.items()}
            m.records += sum(last - first + 1 for ranges in acquired.values() for first, last in ranges)
            if is_apart and said:
                m.acknowledge(said)
                said = {}

    together(len(members), run)
    return sum(m.records for m in members) - before[0], sum(m.bytes for m in members) - before[1], time.perf_counter() - start
