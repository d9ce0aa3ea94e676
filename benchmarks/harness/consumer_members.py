"""Members of consumer groups (KIP-848) that only heartbeat: hundreds of them cost little CPU beside the broker under test.

They keep to what Kafka's own consumer does: a heartbeat when the interval is over that the coordinator has told, and one at once when the member has done what an assignment asks of it.
"""
import heapq, selectors, struct, time, uuid

import wire
from transactional_load import COME_AGAIN, compact, unsigned_varint, skip_tags

FIND_COORDINATOR, HEARTBEAT = 10, 68
REBALANCE_TIMEOUT_MS = 300_000


def coordinator_of(bootstrap, group):
    """The address of the node that coordinates a group."""
    s = wire.connect(bootstrap.split(",")[0], 30)
    end = time.time() + 30
    while time.time() < end:
        r = wire.call(s, FIND_COORDINATOR, 1, wire._str(group) + b"\0")
        error, _, _, host, port = r.take("ih")[1], r.str(), r.take("i"), r.str(), r.take("i")
        if not error:
            s.close()
            return "%s:%d" % (host, port)
        time.sleep(0.05)
    raise TimeoutError("no coordinator for group " + group)


def read_count(r):
    """An unsigned varint less one: a length; -1 for null."""
    value, shift = 0, 0
    while True:
        byte = r.take("B")
        value |= (byte & 127) << shift
        shift += 7
        if byte < 128:
            return value - 1


def read_text(r):
    size = read_count(r)
    if size < 0:
        return None
    r.i += size
    return bytes(r.b[r.i - size:r.i]).decode()


def read_partitions(r):
    """Topic ids with their partitions -> a set of both."""
    out = set()
    for _ in range(read_count(r)):
        topic = bytes(r.b[r.i:r.i + 16])
        r.i += 16
        out.update((topic, r.take("i")) for _ in range(read_count(r)))
        skip_tags(r)
    return out


def write_partitions(partitions):
    topics = {}
    for topic, partition in sorted(partitions):
        topics.setdefault(topic, []).append(struct.pack(">i", partition))
    return unsigned_varint(len(topics) + 1) + b"".join(topic + unsigned_varint(len(parts) + 1) + b"".join(parts) + b"\0" for topic, parts in topics.items())


class Member:
    """One member on a connection of its own."""

    def __init__(self, address, group, topic):
        self.group, self.topic, self.id = group, topic, str(uuid.uuid4())
        self.socket, self.received = wire.connect(address, 30), bytearray()
        self.epoch, self.owned, self.told, self.heartbeats = 0, set(), None, 0

    def heartbeat(self):
        """Says only what the coordinator does not know yet."""
        owned = None if self.owned == self.told and self.epoch else write_partitions(self.owned)
        self.told = set(self.owned)
        joins = self.epoch == 0
        self.socket.sendall(wire.frame(HEARTBEAT, 1, self.heartbeats, b"\0" + compact(self.group) + compact(self.id) + struct.pack(">i", self.epoch) + b"\0\0"
            + struct.pack(">i", REBALANCE_TIMEOUT_MS if joins else -1) + (b"\2" + compact(self.topic) if joins else b"\0") + b"\0\0" + (owned or b"\0") + b"\0"))
        self.heartbeats += 1

    def leave(self):
        self.epoch = -1
        self.heartbeat()
        wire._exactly(self.socket, struct.unpack(">i", wire._exactly(self.socket, 4))[0])
        self.socket.close()

    def hear(self):
        """-> seconds until the next heartbeat, or None while the answer is not whole."""
        self.received += self.socket.recv(1 << 16)
        if len(self.received) < 4 or len(self.received) < 4 + struct.unpack_from(">i", self.received)[0]:
            return None
        r = wire.Reader(bytes(self.received))
        self.received.clear()
        r.i = 9
        error = r.take("ih")[1]
        message = read_text(r)
        if error in COME_AGAIN:
            return 0.1
        if error:
            raise RuntimeError("heartbeat of a member: error %d %s" % (error, message))
        read_text(r)
        self.epoch, interval_ms = r.take("ii")
        if r.take("b") < 0:
            return interval_ms / 1000
        self.owned = read_partitions(r)
        return 0 if self.owned != self.told else interval_ms / 1000


class Heartbeats:
    """Lets members live until something is so."""

    def __init__(self):
        self.selector, self.due, self.members = selectors.DefaultSelector(), [], []

    def add(self, member):
        self.members.append(member)
        self.selector.register(member.socket, selectors.EVENT_READ, member)
        self.plan(member, 0)

    def remove(self, member):
        """The member says that it leaves, and is forgotten."""
        self.members.remove(member)
        self.selector.unregister(member.socket)
        member.leave()

    def plan(self, member, seconds):
        heapq.heappush(self.due, (time.perf_counter() + seconds, id(member), member))

    def run(self, is_done, timeout):
        """-> seconds until it is so, of `timeout` at most."""
        start = time.perf_counter()
        while (now := time.perf_counter()) < start + timeout:
            while self.due and self.due[0][0] <= now:
                member = heapq.heappop(self.due)[2]
                if member.epoch >= 0:
                    member.heartbeat()
            heard = self.selector.select(max(0, min(self.due[0][0] if self.due else now + 1, start + timeout) - now))
            for key, _ in heard:
                if (seconds := key.data.hear()) is not None:
                    self.plan(key.data, seconds)
            if heard and is_done():
                return time.perf_counter() - start
        return timeout

    def have(self, partitions):
        """Whether all partitions are given out, each to one member, and none has fewer than it should."""
        if min(len(m.owned) for m in self.members) < partitions // len(self.members):
            return False
        owned = [p for m in self.members for p in m.owned]
        return len(owned) == len(set(owned)) == partitions
