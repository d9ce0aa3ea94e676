"""Generates random messages with every property, and headers of every type, for each protocol."""
import uuid

import proton
from protocols import Field


class Generator:
    def __init__(self, random, is_exotic):
        """An exotic generator adds the types on which RabbitMQ's own conversions fail."""
        self.random, self.is_exotic = random, is_exotic

    def some(self, makers):
        return {name: make() for name, make in makers.items() if self.random.random() < 0.5}

    def choose(self, *makers):
        return self.random.choice(makers)()

    def word(self):
        return "".join(self.random.choices("abcXYZ019-_.", k=self.random.randint(1, 12)))

    def text(self):
        return "t" + "".join(self.random.choices("ab :/%\\\néΩ😀", k=self.random.randint(0, 12))) + "t"

    def uuid(self):
        return uuid.UUID(int=self.random.getrandbits(128))

    def id(self):
        return self.choose(self.text, lambda: f"urn:uuid:{self.uuid()}", lambda: str(self.uuid()))

    def integer(self, bits, is_signed=True):
        low, high = (-(1 << bits - 1), (1 << bits - 1) - 1) if is_signed else (0, (1 << bits) - 1)
        return self.random.choice([low, high, 0, self.random.randint(low, high)])

    def seconds(self):
        return self.random.randint(1, 4_000_000_000)

    def bytes(self):
        return self.random.randbytes(self.random.randint(1, 20))

    def named(self, make, prefixes=("", "x-")):
        return {f"{self.random.choice(prefixes)}h{number}": make() for number in range(self.random.randint(1, 6))}

    def field(self, depth=0):
        integers = [lambda letter=letter, bits=bits: Field(letter, self.integer(bits, letter in "bsIl"))
                    for letter, bits in zip("bBsuIil", (8, 8, 16, 16, 32, 32, 64))]
        compound = [lambda: Field("A", [self.field(depth + 1) for _ in range(self.random.randint(0, 3))]),
                    lambda: Field("F", self.named(lambda: self.field(depth + 1)))]
        exotic = [lambda: Field("D", (self.integer(8, False), self.integer(32))), lambda: Field("T", self.integer(63, False))]
        return self.choose(
            *integers, lambda: Field("S", self.text().encode()), lambda: Field("S", b"\xff" + self.bytes().replace(b"\0", b"")),
            lambda: Field("S", b"long" * 1100), lambda: Field("x", self.word().encode()), lambda: Field("t", self.random.random() < 0.5),
            lambda: Field("f", 1.5), lambda: Field("d", self.random.random()), lambda: Field("T", self.seconds()), lambda: Field("V"),
            *(compound if depth < 2 else []), *(exotic if self.is_exotic else []))

    def value(self, depth=0):
        kinds = ((proton.byte, 8, True), (proton.ubyte, 8, False), (proton.short, 16, True), (proton.ushort, 16, False),
                 (proton.int32, 32, True), (proton.uint, 32, False), (int, 64, True))
        integers = [lambda kind=kind, bits=bits, signed=signed: kind(self.integer(bits, signed)) for kind, bits, signed in kinds]
        compound = [lambda: [self.value(depth + 1) for _ in range(self.random.randint(0, 3))],
                    lambda: self.named(lambda: self.value(depth + 1))]
        if depth == 0 or self.is_exotic:
            compound.append(lambda: proton.Array(proton.UNDESCRIBED, proton.Data.STRING, self.text(), self.text()))
        exotic = [self.uuid, lambda: proton.char("é"), lambda: proton.decimal32(7), lambda: proton.decimal64(7),
                  lambda: proton.decimal128(bytes(16)), lambda: proton.ulong(self.integer(64, False)), lambda: {1: "non-string key"},
                  lambda: proton.Described(proton.symbol("my:type"), 1)]
        return self.choose(
            *integers, self.text, lambda: self.word().encode(), lambda: proton.symbol(self.word()), lambda: self.random.random() < 0.5,
            lambda: proton.float32(1.5), self.random.random, lambda: proton.timestamp(self.seconds() * 1000 + 250), lambda: None,
            *([lambda: proton.ulong(self.integer(63, False))] if depth == 0 else []),
            *(compound if depth < 2 else []), *(exotic if self.is_exotic else []))

    def amqp091(self):
        properties = self.some({
            "content_type": self.word, "content_encoding": self.word, "delivery_mode": lambda: self.random.randint(1, 2),
            "priority": lambda: self.integer(8, False), "correlation_id": self.id, "reply_to": self.text, "message_id": self.id,
            "expiration": lambda: str(self.random.randint(600_000, 900_000)), "timestamp": self.seconds, "type": self.text,
            "user_id": lambda: "guest", "app_id": self.text, "cluster_id": self.word})
        copies = self.some({"CC": lambda: Field("A", [Field("S", self.word().encode())])})
        return {"body": self.bytes(), "properties": properties | {"headers": self.named(self.field) | copies}}

    def amqp10(self):
        def any_id():
            return self.choose(self.id, self.uuid, lambda: proton.ulong(self.integer(64, False)), self.word().encode, lambda: "long" * 70)

        body = self.choose(lambda: {"body": self.bytes(), "inferred": True}, lambda: {"body": self.text()}, lambda: {"body": self.bytes()},
                           lambda: {"body": [self.word(), 1], "inferred": self.random.random() < 0.5})
        annotations = self.named(self.value, ["x-", "x-opt-"]) | self.some({"x-cc": lambda: [self.word()], "x-basic-type": self.text})
        return body | self.some({
            "durable": lambda: True, "priority": lambda: self.integer(8, False), "ttl": lambda: self.random.randint(600, 900),
            "id": any_id, "user_id": lambda: b"guest", "address": self.text, "subject": self.text, "correlation_id": any_id,
            "reply_to": lambda: self.choose(self.text, lambda: f"/queues/{self.word()}%2F%C3%A9"), "content_type": self.word,
            "content_encoding": self.word, "expiry_time": lambda: 4_000_000_000.5, "creation_time": lambda: self.seconds() + 0.25,
            "group_id": self.text, "group_sequence": lambda: 7, "reply_to_group_id": self.text,
            "properties": lambda: self.named(self.value),
            "annotations": lambda: {proton.symbol(name): value for name, value in annotations.items()
                                    if value is not None or self.is_exotic}})

    def stomp(self):
        headers = self.some({
            "content-type": self.word, "content-encoding": self.word, "persistent": lambda: self.random.choice(["true", "false"]),
            "priority": lambda: str(self.integer(8, False)), "correlation-id": self.id, "amqp-message-id": self.id, "type": self.text,
            "reply-to": lambda: self.choose(self.word, lambda: f"/queue/{self.word()}"), "user-id": lambda: "guest", "app-id": self.text,
            "expiration": lambda: str(self.random.randint(600_000, 900_000)), "timestamp": lambda: str(self.seconds())})
        return {"body": self.bytes(), "headers": headers | self.named(self.text)}
