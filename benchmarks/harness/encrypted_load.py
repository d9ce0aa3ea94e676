"""Load over TLS 1.3 whose cryptography is done outside of the time that is measured, as if the clients had a machine of their own.

Producers encrypt their requests beforehand. Consumers decrypt the answers once, and then ask the same again and only count what comes. The broker's work is the same as for any client.
The same classes work in plain text, so that both ways are measured alike.
"""
import collections, contextlib, socket, ssl, struct, time

import transactional_load as load
import wire

RECORD_HEADER = 5  # of TLS: type, version, length
ROOM = 1 << 18
ENCRYPTED = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
ENCRYPTED.check_hostname, ENCRYPTED.verify_mode, ENCRYPTED.minimum_version = False, ssl.CERT_NONE, ssl.TLSVersion.TLSv1_3


class EncryptedSocket:
    """What the load generators need of a socket. It encrypts in memory, and so asks the system for 256 KiB at once and not for each record of TLS."""

    def __init__(self, plain):
        self.plain, self.received, self.written, self.room = plain, ssl.MemoryBIO(), ssl.MemoryBIO(), memoryview(bytearray(ROOM))
        self.close, self.setsockopt = plain.close, plain.setsockopt
        self.tls, self.records = ENCRYPTED.wrap_bio(self.received, self.written), RecordCount()
        self._insist(self.tls.do_handshake)

    def _insist(self, action, *arguments):
        """Lets the connection receive until the action is done."""
        while True:
            try:
                result = action(*arguments)
                self._flush()
                return result
            except ssl.SSLWantReadError:
                self._flush()
                came = self.receive()
                self.received.write(came) if came else self.received.write_eof()

    def _flush(self):
        if self.written.pending:
            self.plain.sendall(self.written.read())

    def receive(self):
        """-> encrypted bytes, until the next call"""
        came = self.room[:self.plain.recv_into(self.room)]
        self.records.add(came)
        return came

    def encrypt(self, parts):
        """-> what has to be sent for them, before anything that is encrypted later"""
        self.tls.write(b"".join(parts))
        return self.written.read()

    def recv_into(self, view, count=0):
        return self._insist(self.tls.read, count or len(view), view)

    def sendall(self, part):
        part = memoryview(part)
        for start in range(0, len(part), ROOM):
            self._insist(self.tls.write, part[start:start + ROOM])

    def sendmsg(self, parts):
        for part in parts:
            self.sendall(part)
        return sum(map(len, parts))


class RecordCount:
    """How many whole records of TLS have come, and how many bytes are in them. Their headers are not encrypted."""

    def __init__(self):
        self.count = self.bytes = self.length = self.missing = 0
        self.header = b""

    def add(self, came):
        at = 0
        while at < len(came):
            if not self.missing:
                more = came[at:at + RECORD_HEADER - len(self.header)]
                self.header, at = self.header + more, at + len(more)
                if len(self.header) < RECORD_HEADER:
                    return
                self.length = self.missing = self.header[3] << 8 | self.header[4]
                self.header = b""
            taken = min(self.missing, len(came) - at)
            self.missing, at = self.missing - taken, at + taken
            if not self.missing:
                self.count, self.bytes = self.count + 1, self.bytes + self.length


@contextlib.contextmanager
def encrypted_connections(listener):
    """The load generators' new connections to this address are encrypted meanwhile."""
    plain = wire.connect
    wire.tls_listeners.add(listener)
    wire.connect = lambda address, timeout=5: EncryptedSocket(wire.connect_tcp(address, timeout)) if address == listener else plain(address, timeout)
    try:
        yield
    finally:
        wire.connect = plain
        wire.tls_listeners.discard(listener)


class PreparedProducer:
    """An idempotent producer for one node, whose requests are all made, and encrypted, before the first is sent."""

    def __init__(self, bootstrap, topic, batch, size):
        self.producer, self.requests, self.bytes = load.Producer(bootstrap, topic, batch), collections.deque(), 0
        leader, = self.producer.leaders
        self.socket = leader.socket
        while self.bytes < size:
            parts = load.framed(load.PRODUCE, 12, *self.producer.next_request(leader))
            self.requests.append([self.socket.encrypt(parts)] if isinstance(self.socket, EncryptedSocket) else parts)
            self.bytes += sum(map(len, parts))

    def run(self):
        plain = getattr(self.socket, "plain", self.socket)
        for turn in range(len(self.requests) + load.Producer.IN_FLIGHT):
            if turn >= load.Producer.IN_FLIGHT and load.refusal(load.receive(self.socket)):
                raise RuntimeError("a batch was refused")
            if turn < len(self.requests):
                load.send_parts(plain, self.requests[turn])

    def close(self):
        self.producer.close()


class PreparedConsumer:
    """Reads its partitions once as any consumer does, and notes each request and the size of its answer. Then it can ask the same again, once, without decrypting."""

    def __init__(self, address, topic, partitions):
        self.socket, self.requests, self.bytes, self.room = wire.connect(address, 30), [], 0, memoryview(bytearray(ROOM))
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
        wire.call(self.socket, wire.API_VERSIONS, 0, b"")  # tickets for later sessions have come then
        records, offsets = getattr(self.socket, "records", RecordCount()), dict.fromkeys(partitions, 0)
        count, size = records.count, records.bytes
        while offsets:
            body = wire._fetch_body(topic, offsets, 1 << 20, 50 << 20, 0)
            answer = wire.call(self.socket, wire.FETCH, 11, body)
            offsets = next_offsets(answer)
            self.requests.append((wire.frame(wire.FETCH, 11, 7, body), 4 + len(answer.b)))
            self.bytes += 4 + len(answer.b)
        self.overhead, rest = divmod(records.bytes - size - self.bytes, records.count - count) if records.count else (0, 0)
        assert not rest, "the broker's records of TLS differ in their padding"

    def run(self):
        for request, size in self.requests:
            self.socket.sendall(request)
            while size > 0:
                size -= self.skip()
            assert size == 0, "the answer is longer than before"

    def skip(self):
        """Receives something. -> how many bytes of the answer that completes"""
        if isinstance(self.socket, EncryptedSocket):
            records = self.socket.records
            count, size = records.count, records.bytes
            came = len(self.socket.receive())
            completed = records.bytes - size - self.overhead * (records.count - count)
        else:
            came = completed = self.socket.recv_into(self.room)
        if not came:
            raise ConnectionError("closed by the broker")
        return completed

    def close(self):
        self.socket.close()


def next_offsets(r):
    """-> {partition: the offset behind the last whole batch} of an answer to Fetch 11 for one topic, without the partitions that are read to the end"""
    offsets = {}
    assert r.take("ihii")[1] == 0
    r.str()
    for _ in range(r.take("i")):
        partition, error, high_watermark, _, _ = r.take("ihqqq")
        assert not error, "error %d" % error
        r.array(lambda: r.take("qq"))
        size = r.take("ii")[1]
        at, r.i, offset = r.i, r.i + size, high_watermark
        while at + 61 <= r.i:
            base, length = struct.unpack_from(">qi", r.b, at)
            if at + 12 + length <= r.i:
                offset = base + struct.unpack_from(">i", r.b, at + 23)[0] + 1
            at += 12 + length
        if offset < high_watermark:
            offsets[partition] = offset
    return offsets


def run(clients):
    """All of these prepared producers or consumers at once. -> bytes, seconds"""
    start = time.perf_counter()
    load.together(len(clients), lambda i: clients[i].run())
    return sum(client.bytes for client in clients), time.perf_counter() - start
