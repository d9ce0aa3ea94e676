"""A socket that sends and receives single MQTT packets. A client library would hide the packets that the comparison records."""
import select
import socket
import struct
import time
from enum import IntEnum
from typing import NamedTuple

from waiting import NotYet, require

CONNECT_TIMEOUT_SECONDS = 8
KEEP_ALIVE_SECONDS = 600
SUBSCRIPTION_ID, SESSION_EXPIRY = 0x0B, 0x11


class Kind(IntEnum):
    CONNECT = 1
    CONNACK = 2
    PUBLISH = 3
    PUBACK = 4
    PUBREC = 5
    PUBREL = 6
    PUBCOMP = 7
    SUBSCRIBE = 8
    SUBACK = 9
    UNSUBSCRIBE = 10
    UNSUBACK = 11
    PINGREQ = 12
    PINGRESP = 13
    DISCONNECT = 14


class Message(NamedTuple):
    topic: str
    payload: str
    qos: int
    retain: bool = False


class Packet(NamedTuple):
    kind: Kind
    id: int = 0
    code: int = 0
    """The reason code, or for CONNACK the return code. The id of a CONNACK is its sessionPresent flag."""
    message: Message | None = None
    properties: bytes = b""


def text(value):
    return struct.pack(">H", len(value.encode())) + value.encode()


def varint(value):
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + varint(value >> 7)


def read_varint(data, start):
    """Returns the value and its end. Raises IndexError if it is incomplete."""
    if data[start] < 0x80:
        return data[start], start + 1
    rest, end = read_varint(data, start + 1)
    return data[start] & 0x7F | rest << 7, end


class Connection:
    """Every method raises NotYet if the connection is lost or refused."""

    def __init__(self, port, version=5):
        self.version, self._input = version, bytearray()
        try:
            self._socket = socket.create_connection(("127.0.0.1", port), CONNECT_TIMEOUT_SECONDS)
        except OSError as error:
            raise NotYet(f"failed to connect to port {port}: {error}") from None
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self._socket.close()

    def connect(self, client_id, is_persistent=False, will=None):
        """Returns sessionPresent."""
        flags, payload = 0 if is_persistent else 2, text(client_id)
        if will:
            flags |= 4 | will.qos << 3 | will.retain << 5
            payload += self._properties() + text(will.topic) + text(will.payload)
        properties = self._properties(struct.pack(">BI", SESSION_EXPIRY, 86_400 if is_persistent else 0))
        name = text("MQIsdp" if self.version == 3 else "MQTT")
        self._send(Kind.CONNECT, 0, name + struct.pack(">BBH", self.version, flags, KEEP_ALIVE_SECONDS) + properties + payload)
        return bool(self.expect(Kind.CONNACK).id)

    def subscribe(self, topic_filter, options, identifier=0):
        properties = self._properties(bytes([SUBSCRIPTION_ID]) + varint(identifier) if identifier else b"")
        self._send(Kind.SUBSCRIBE, 2, struct.pack(">H", 0xFFFF) + properties + text(topic_filter) + bytes([options]))

    def unsubscribe(self, topic_filter):
        self._send(Kind.UNSUBSCRIBE, 2, struct.pack(">H", 0xFFFF) + self._properties() + text(topic_filter))

    def publish(self, message, packet_id):
        body = text(message.topic) + (struct.pack(">H", packet_id) if message.qos else b"") + self._properties() + message.payload.encode()
        self._send(Kind.PUBLISH, message.qos << 1 | message.retain, body)

    def send(self, kind, packet_id=None):
        self._send(kind, 2 if kind == Kind.PUBREL else 0, b"" if packet_id is None else struct.pack(">H", packet_id))

    def expect(self, kind):
        packet = self.receive(CONNECT_TIMEOUT_SECONDS)
        require(packet and packet.kind == kind and packet.code <= (2 if kind == Kind.SUBACK else 0), f"expected {kind.name}, got {packet}")
        return packet

    def receive(self, timeout_seconds):
        """Returns None at the timeout."""
        deadline = time.monotonic() + timeout_seconds
        while not (packet := self._take()):
            poll = select.poll()
            poll.register(self._socket, select.POLLIN)
            if not poll.poll(1000 * max(0, deadline - time.monotonic())):
                return None
            try:
                data = self._socket.recv(65_536)
            except OSError as error:
                raise NotYet(f"failed to receive: {error}") from None
            require(data, "the broker closed the connection")
            self._input += data
        require(packet.kind != Kind.DISCONNECT, f"the broker sent DISCONNECT {packet.code:#x}")
        return packet

    def _properties(self, encoded=b""):
        return varint(len(encoded)) + encoded if self.version == 5 else b""

    def _send(self, kind, flags, body):
        try:
            self._socket.sendall(bytes([kind << 4 | flags]) + varint(len(body)) + body)
        except OSError as error:
            raise NotYet(f"failed to send: {error}") from None

    def _take(self):
        try:
            length, start = read_varint(self._input, 1)
        except IndexError:
            return None
        if len(self._input) < start + length:
            return None
        header, body = self._input[0], bytes(self._input[start:start + length])
        del self._input[:start + length]
        match kind := Kind(header >> 4):
            case Kind.PUBLISH:
                return self._decode_publish(header, body)
            case Kind.CONNACK:
                return Packet(kind, body[0], body[1])
            case Kind.UNSUBACK:
                return Packet(kind, code=body[-1] if self.version == 5 else 0)
            case Kind.SUBACK | Kind.DISCONNECT:
                return Packet(kind, code=body[-1] if kind == Kind.SUBACK else int.from_bytes(body[:1], "big"))
            case _:
                return Packet(kind, int.from_bytes(body[:2], "big"), int.from_bytes(body[2:3], "big"))

    def _decode_publish(self, header, body):
        qos, topic_end = header >> 1 & 3, 2 + int.from_bytes(body[:2], "big")
        id_end = topic_end + (2 if qos else 0)
        payload_start = sum(read_varint(body, id_end)) if self.version == 5 else id_end
        message = Message(body[2:topic_end].decode(), body[payload_start:].decode(), qos, bool(header & 1))
        return Packet(Kind.PUBLISH, int.from_bytes(body[topic_end:id_end], "big"), 0, message, body[id_end:payload_start])
