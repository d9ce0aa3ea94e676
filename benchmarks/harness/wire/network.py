"""Blocking connections for single requests, and non-blocking channels for load."""
import socket
import ssl
import struct
from collections import deque
from collections.abc import Iterator

from .messages import Reader, frame

CORRELATION_ID = 7
SOCKET_BUFFER_BYTES = 4 << 20
SIZE = struct.Struct(">i")

tls_listeners: set[str] = set()
"""The addresses that are reached over TLS 1.3. Their certificates are generated for the run, and are not verified."""
_tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
_tls.check_hostname, _tls.verify_mode, _tls.minimum_version = False, ssl.CERT_NONE, ssl.TLSVersion.TLSv1_3


def connect_tcp(address: str, timeout: float = 5) -> socket.socket:
    host, port = address.rsplit(":", 1)
    connection = socket.create_connection((host, int(port)), timeout)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection


def connect(address: str, timeout: float = 5) -> socket.socket:
    connection = connect_tcp(address, timeout)
    return _tls.wrap_socket(connection) if address in tls_listeners else connection


def _receive_into(connection: socket.socket, buffer: memoryview) -> int:
    if not (count := connection.recv_into(buffer)):
        raise ConnectionError("The broker closed the connection")
    return count


def receive_exactly(connection: socket.socket, size: int) -> bytearray:
    buffer, filled = bytearray(size), 0
    while filled < size:
        filled += _receive_into(connection, memoryview(buffer)[filled:])
    return buffer


def call(connection: socket.socket, api: int, version: int, body: bytes) -> Reader:
    """Sends a request, and returns its response positioned after the correlation id."""
    connection.sendall(frame(api, version, CORRELATION_ID, body))
    response = Reader(receive_exactly(connection, SIZE.unpack(receive_exactly(connection, SIZE.size))[0]))
    if response.take("i") != CORRELATION_ID:
        raise RuntimeError("The response belongs to another request")
    return response


class Channel:
    """A non-blocking connection with pipelined requests. Call `flush` when it is writable and has `unsent` bytes."""

    def __init__(self, address: str) -> None:
        self.socket = connect_tcp(address, 30)
        for option in (socket.SO_SNDBUF, socket.SO_RCVBUF):
            self.socket.setsockopt(socket.SOL_SOCKET, option, SOCKET_BUFFER_BYTES)
        self.unsent: deque[memoryview] = deque()
        self._buffer, self._filled = memoryview(bytearray(1 << 14)), 0
        self._handshake()
        self.socket.setblocking(False)

    def fileno(self) -> int:
        return self.socket.fileno()

    def close(self) -> None:
        self.socket.close()

    def send(self, request: bytes) -> None:
        self.unsent.append(memoryview(request))
        if len(self.unsent) == 1:
            self.flush()

    def flush(self) -> None:
        while self.unsent:
            try:
                count = self.socket.send(self.unsent[0])
            except BlockingIOError:
                return
            if count < len(self.unsent[0]):
                self.unsent[0] = self.unsent[0][count:]
                return
            self.unsent.popleft()

    def responses(self) -> Iterator[memoryview]:
        """Receives from the readable socket, and yields the complete responses. Each is valid until the next is requested."""
        self._receive()
        start = 0
        while start + SIZE.size <= self._filled:
            end = start + SIZE.size + SIZE.unpack_from(self._buffer, start)[0]
            if end > self._filled:
                break
            yield self._buffer[start + SIZE.size:end]
            start = end
        if start:
            self._buffer[:self._filled - start] = self._buffer[start:self._filled]
            self._filled -= start

    def _handshake(self) -> None:
        """Plaintext has no handshake."""

    def _receive(self) -> None:
        self._filled += _receive_into(self.socket, self._free_space())

    def _free_space(self) -> memoryview:
        if self._filled == len(self._buffer):
            full, self._buffer = self._buffer, memoryview(bytearray(2 * self._filled))
            self._buffer[:self._filled] = full
        return self._buffer[self._filled:]


class TlsChannel(Channel):
    """Encrypts in memory, because an SSLSocket makes one or two system calls for each 16 KiB record."""

    def __init__(self, address: str) -> None:
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._session = _tls.wrap_bio(self._incoming, self._outgoing)
        self._ciphertext = memoryview(bytearray(1 << 18))
        super().__init__(address)

    def send(self, request: bytes) -> None:
        remaining = memoryview(request)
        while remaining:
            remaining = remaining[self._session.write(remaining):]
        super().send(self._outgoing.read())

    def _handshake(self) -> None:
        while True:
            try:
                self._session.do_handshake()
                break
            except ssl.SSLWantReadError:
                self.socket.sendall(self._outgoing.read())
                self._receive_ciphertext()
        self.socket.sendall(self._outgoing.read())

    def _receive_ciphertext(self) -> None:
        self._incoming.write(self._ciphertext[:_receive_into(self.socket, self._ciphertext)])

    def _receive(self) -> None:
        self._receive_ciphertext()
        while self._incoming.pending or self._session.pending():
            space = self._free_space()
            try:
                count: int = self._session.read(len(space), space)  # type: ignore  # With a buffer, it returns a count.
            except ssl.SSLWantReadError:
                return
            if not count:
                raise ConnectionError("The broker closed the TLS session")
            self._filled += count


def open_channel(address: str) -> Channel:
    return TlsChannel(address) if address in tls_listeners else Channel(address)
