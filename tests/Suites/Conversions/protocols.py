"""A client for each protocol. Each describes a received message as a flat dictionary of texts that include the types."""
import socket
import struct

import pika
import pika.data
import proton
import proton.utils

EXCHANGE = "everyone"
NUMBERS = {"b": ">b", "B": ">B", "s": ">h", "u": ">H", "I": ">i", "i": ">I", "l": ">q", "f": ">f", "d": ">d", "T": ">Q", "t": ">?"}


class Field:
    """A value of AMQP 0-9-1 with its type letter, which pika neither lets a publisher choose nor shows to a consumer."""

    def __init__(self, letter, value=None):
        self.letter, self.value = letter, value

    def __repr__(self):
        return f"{self.letter}:{dict(sorted(self.value.items())) if self.letter == 'F' else self.value!r}"

    def encode(self):
        if self.letter in NUMBERS:
            return self.letter.encode() + struct.pack(NUMBERS[self.letter], self.value)
        if self.letter in "VD":
            return b"V" if self.letter == "V" else b"D" + struct.pack(">Bi", *self.value)
        content = (b"".join(item.encode() for item in self.value) if self.letter == "A"
                   else b"".join(bytes([len(name.encode())]) + name.encode() + item.encode() for name, item in self.value.items())
                   if self.letter == "F" else self.value)
        return self.letter.encode() + struct.pack(">I", len(content)) + content

    @staticmethod
    def decode(data, at):
        letter, at = chr(data[at]), at + 1
        if letter in NUMBERS:
            return Field(letter, struct.unpack_from(NUMBERS[letter], data, at)[0]), at + struct.calcsize(NUMBERS[letter])
        if letter in "VD":
            return (Field("V"), at) if letter == "V" else (Field("D", struct.unpack_from(">Bi", data, at)), at + 5)
        end, at = at + 4 + struct.unpack_from(">I", data, at)[0], at + 4
        if letter in "Sx":
            return Field(letter, data[at:end]), end
        items = []
        while at < end:
            name, at = (data[at + 1:at + 1 + data[at]].decode(), at + 1 + data[at]) if letter == "F" else (None, at)
            item, at = Field.decode(data, at)
            items.append((name, item))
        return Field(letter, dict(items) if letter == "F" else [item for _, item in items]), end


def put_field(pieces, value, encode_plain=pika.data.encode_value):
    if not isinstance(value, Field):
        return encode_plain(pieces, value)
    pieces.append(value.encode())
    return len(pieces[-1])


def decode_headers(self, encoded, offset=0, decode=pika.BasicProperties.decode):
    plain, pika.data.decode_value = pika.data.decode_value, Field.decode
    try:
        return decode(self, encoded, offset)
    finally:
        pika.data.decode_value = plain


pika.data.encode_value = put_field
pika.BasicProperties.decode = decode_headers


class Amqp091:
    name = "AMQP 0-9-1"

    def __init__(self, server, queue):
        self.queue, self.channel = queue, server.connect().channel()
        self.channel.confirm_delivery()
        self.messages = self.channel.consume(queue, auto_ack=True, inactivity_timeout=20)

    def send(self, key, message):
        self.channel.basic_publish(EXCHANGE, key, message["body"], pika.BasicProperties(**message["properties"]))

    def receive(self):
        method, properties, body = next(self.messages)
        fields = {name: value for name, value in vars(properties).items() if value is not None and name != "headers"}
        fields |= {f"header {name}": value for name, value in (properties.headers or {}).items()}
        fields |= {"body": body, "exchange": method.exchange, "routing key": method.routing_key}
        return {name: repr(value) for name, value in fields.items()}


class Amqp10:
    name = "AMQP 1.0"
    PROPERTIES = ("durable", "priority", "ttl", "first_acquirer", "delivery_count", "id", "user_id", "address", "subject", "reply_to",
                  "correlation_id", "content_type", "content_encoding", "expiry_time", "creation_time", "group_id", "group_sequence",
                  "reply_to_group_id", "body", "inferred")

    def __init__(self, server, queue):
        self.connection = proton.utils.BlockingConnection(
            f"amqp://guest:guest@127.0.0.1:{server.port}", timeout=20, allow_insecure_mechs=True, allowed_mechs="PLAIN")
        self.receiver = self.connection.create_receiver(f"/queues/{queue}", credit=10)

    def send(self, key, message):
        sender = self.connection.create_sender(f"/exchanges/{EXCHANGE}/{key}")
        sender.send(proton.Message(**message))
        sender.close()

    def receive(self):
        message = self.receiver.receive()
        self.receiver.accept()
        fields = {name: getattr(message, name) for name in self.PROPERTIES}
        for kind, entries in ("property", message.properties), ("annotation", message.annotations):
            fields |= {f"{kind} {name}": value for name, value in (entries or {}).items()}
        return {name: self.describe(value) for name, value in fields.items()}

    def describe(self, value):
        if isinstance(value, dict):
            return str(sorted((self.describe(name), self.describe(item)) for name, item in value.items()))
        if isinstance(value, (list, proton.Array)):
            return f"{type(value).__name__}:{[self.describe(item) for item in value]}"
        return f"{type(value).__name__}:{value!r}"


class Stomp:
    name = "STOMP"

    def __init__(self, server, queue, port):
        self.socket = socket.create_connection(("127.0.0.1", server.launcher.port + port), timeout=20)
        self.input, self.early = self.socket.makefile("rb"), []
        self.call("CONNECT", {"accept-version": "1.2", "login": "guest", "passcode": "guest", "host": "/"})
        self.call("SUBSCRIBE", {"id": "1", "destination": f"/amq/queue/{queue}", "receipt": "1"})

    def send(self, key, message):
        headers = {"destination": f"/exchange/{EXCHANGE}/{key}", "content-length": str(len(message["body"])), "receipt": "1"}
        self.call("SEND", headers | message["headers"], message["body"])

    def receive(self):
        _, headers, body = self.early.pop(0) if self.early else self.read()
        del headers["message-id"]
        return {f"header {name}": repr(value) for name, value in headers.items()} | {"body": repr(body)}

    def call(self, command, headers, body=b""):
        escapes = str.maketrans({"\\": "\\\\", "\n": "\\n", "\r": "\\r", ":": "\\c"})
        lines = "".join(f"{name.translate(escapes)}:{value.translate(escapes)}\n" for name, value in headers.items())
        self.socket.sendall(f"{command}\n{lines}\n".encode() + body + b"\0")
        while (frame := self.read())[0] == "MESSAGE":
            self.early.append(frame)
        if frame[0] == "ERROR":
            raise ConnectionError(frame)

    def read(self):
        while (command := self.input.readline()) == b"\n":
            pass
        lines = iter(lambda: self.input.readline().rstrip(b"\n").decode("latin-1"), "")
        headers = dict(reversed([line.split(":", 1) for line in lines]))
        body = self.input.read(int(headers.pop("content-length", 0)))
        while self.input.read(1) not in (b"\0", b""):
            pass
        return command.decode().strip(), headers, body
