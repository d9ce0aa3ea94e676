"""A random sequence of three clients' actions, and what each client observes. The actions depend only on the seed.

docs/reference/mqtt.md lists the differences from Mosquitto. A comment that starts with "Difference" marks where one is left out.
"""
import contextlib
import itertools
import random
from collections.abc import Callable

from packets import Connection, Kind, Message, Packet
from waiting import NotYet, require

TOPICS = ["a", "a/x", "a/y", "b/x", "b//z"]
FILTERS = {"#": TOPICS, "a/#": TOPICS[:3], "a/+": ["a/x", "a/y"], "+/x": ["a/x", "b/x"], "b/+/z": ["b//z"], "b/#": TOPICS[3:],
           "a": ["a"], "a/y": ["a/y"]}
"""With the topics that they match."""
TIMEOUT_SECONDS = 60
NO_LOCAL, AS_PUBLISHED, RETAINED_IF_NEW, RETAINED_NEVER = 4, 8, 16, 32


class Client:
    """It reads only while it waits for something, so messages also queue up for a connected client."""

    def __init__(self, name: str, version: int) -> None:
        self.name, self.version = name, version
        self.connection: Connection | None = None
        self.is_persistent = False
        self.will: Message | None = None
        self.filters: dict[str, int] = {}
        """With their flags."""
        self.ambiguous: set[tuple[str, str]] = set()
        """The messages that have matched several of its filters."""
        self.responses: list[str] = []
        self.deliveries: list[Packet] = []
        self._unreleased: set[int] = set()
        self._markers = itertools.count()

    def connect(self, port: int, is_persistent: bool, will: Message | None = None) -> None:
        previous, self.connection = self.connection, Connection(port, self.version)
        self.responses.append(f"present {self.connection.connect(self.name, is_persistent, will)}")
        if previous:
            previous.close()
        if not (is_persistent and self.is_persistent):
            self.filters.clear()
            self.subscribe(self.name, 1)
        self.is_persistent, self.will = is_persistent, will

    def close(self, is_graceful: bool) -> None:
        if is_graceful:
            self.connection.send(Kind.DISCONNECT)
            with contextlib.suppress(NotYet):
                while self.connection.receive(TIMEOUT_SECONDS):
                    pass
        self.connection.close()
        self.connection = self.will = None

    def subscribe(self, topic_filter: str, options: int, identifier: int = 0) -> None:
        self.connection.subscribe(topic_filter, options, identifier)
        self.responses.append(f"granted {self._expect(Kind.SUBACK).code}")

    def unsubscribe(self, topic_filter: str, acknowledges: bool = True) -> None:
        self.connection.unsubscribe(topic_filter)
        self.responses.append(f"unsubscribed {self.wait(lambda packet: packet.kind == Kind.UNSUBACK, acknowledges).code}")

    def publish(self, message: Message) -> None:
        self.connection.publish(message, 1)
        if message.qos == 0:
            self.unsubscribe("nothing")
            return
        # Difference: only Mosquitto reports that a message has no subscriber.
        self.responses.append(f"accepted {self._expect(Kind.PUBACK if message.qos == 1 else Kind.PUBREC).code in (0, 0x10)}")
        if message.qos == 2:
            self.connection.send(Kind.PUBREL, 1)
            self._expect(Kind.PUBCOMP)

    def drain(self) -> None:
        """Receives everything up to a message that the client sends to itself."""
        marker = Message(self.name, f"{next(self._markers)}", 1)
        self.publish(marker)
        while self._unreleased or all(packet.message != marker for packet in self.deliveries):
            self.wait(lambda _: True)
        self.connection.send(Kind.PINGREQ)
        self._expect(Kind.PINGRESP)

    def wait(self, is_awaited: Callable[[Packet], bool], acknowledges: bool = True) -> Packet:
        while True:
            packet = self.connection.receive(TIMEOUT_SECONDS)
            require(packet, f"{self.name} has timed out")
            if acknowledges:
                self._acknowledge(packet)
            if is_awaited(packet):
                return packet

    def observations(self) -> list[str]:
        lines = []
        for is_retained, packets in itertools.groupby(self._without_overlaps(), key=lambda one: one[0]):
            # Difference: the retained messages of a subscription have no defined order.
            texts = [text for _, text in packets]
            lines += sorted(texts) if is_retained else texts
        return [f"{self.name}: {line}" for line in self.responses + lines]

    def _without_overlaps(self) -> list[tuple[bool, str]]:
        """Difference: overlapping subscriptions get one copy at their highest QoS only from ActorBroker."""
        return [(packet.message.retain, f"{packet.message} {packet.properties.hex()}") for packet in self.deliveries
                if packet.message[:2] not in self.ambiguous]

    def _expect(self, kind: Kind) -> Packet:
        return self.wait(lambda packet: packet.kind == kind)

    def _acknowledge(self, packet: Packet) -> None:
        if packet.kind == Kind.PUBREL:
            self._unreleased.discard(packet.id)
            self.connection.send(Kind.PUBCOMP, packet.id)
        elif packet.kind == Kind.PUBLISH:
            self.deliveries.append(packet)
            if packet.message.qos == 2:
                self._unreleased.add(packet.id)
            if packet.message.qos > 0:
                self.connection.send(Kind.PUBACK if packet.message.qos == 1 else Kind.PUBREC, packet.id)


class Sequence:
    def __init__(self, seed: int, port: int) -> None:
        self.prefix, self.port, self.random = f"s{seed}", port, random.Random(seed)
        self.clients = [Client(f"{self.prefix}-{index}", self.random.choice([3, 4, 5, 5])) for index in range(3)]
        self.actions: list[str] = []
        self.failure: str | None = None
        self._payloads = itertools.count()

    def play(self, steps: int, is_last: bool) -> None:
        """Runs the actions between two restarts."""
        if self.failure:
            return
        try:
            for _ in range(steps):
                self._step(self.random.choice(self.clients))
            for client in self.clients:
                if is_last and not client.connection:
                    client.connect(self.port, is_persistent=True)
                if client.connection:
                    client.drain()
                # Difference: only ActorBroker stores wills.
                if client.will:
                    client.close(is_graceful=True)
        except NotYet as error:
            self.failure = f"{error}"

    def lose_connections(self) -> None:
        self.actions.append("restart")
        for client in self.clients:
            if client.connection:
                client.close(is_graceful=False)

    def observations(self) -> list[str]:
        return [line for client in self.clients for line in client.observations()]

    def received(self) -> set[tuple[str, str, str]]:
        """Unlike the observations, this includes the messages of overlapping subscriptions."""
        return {(client.name, *packet.message[:2]) for client in self.clients for packet in client.deliveries}

    def _step(self, client: Client) -> None:
        if client.connection:
            weights = {self._publish: 9, self._subscribe: 2 if client.filters else 12, self._unsubscribe: 1, self._leave: 3,
                       self._connect: 1}
        else:
            weights = {self._connect: 4, self._visit: int(client.is_persistent)}
        action = self.random.choices(list(weights), list(weights.values()))[0]
        self.actions.append(f"{client.name} (level {client.version}) {action(client)}")

    def _connect(self, client: Client) -> str:
        if client.connection:
            client.drain()
        # Difference: Mosquitto does not publish the will at every takeover.
        if client.will:
            client.close(is_graceful=True)
        will = self._message() if self.random.random() < 0.25 else None
        client.connect(self.port, self.random.random() < 0.85, will)
        return f"connects: persistent {client.is_persistent}, will {will}"

    def _visit(self, client: Client) -> str:
        client.connect(self.port, is_persistent=True)
        action = self._unsubscribe(client, acknowledges=False)
        client.close(is_graceful=True)
        return f"connects, {action}, and leaves without acknowledgements"

    def _leave(self, client: Client) -> str:
        client.drain()
        will, is_graceful = client.will, self.random.random() < 0.4
        if is_graceful or not will:
            client.close(is_graceful=True)
            return "disconnects"
        witness = Client(f"{self.prefix}-witness", 4)
        witness.connect(self.port, is_persistent=False)
        witness.subscribe(will.topic, 0)
        self._note_overlaps(will)
        client.close(is_graceful=False)
        witness.wait(lambda packet: packet.message and packet.message.payload == will.payload)
        witness.close(is_graceful=True)
        return "loses its connection"

    def _subscribe(self, client: Client) -> str:
        topic_filter, options, identifier = self._filter(client), self.random.randrange(3), self.random.randrange(3)
        if client.version == 5:
            # Difference: Mosquitto keeps the flags of a replaced subscription, and ignores No Local for retained messages.
            flags = client.filters.get(topic_filter, self.random.choice([0, 0, NO_LOCAL, AS_PUBLISHED, NO_LOCAL | AS_PUBLISHED]))
            options |= flags | (RETAINED_NEVER if flags & NO_LOCAL else self.random.choice([0, 0, RETAINED_IF_NEW, RETAINED_NEVER]))
        client.filters[topic_filter] = options & (NO_LOCAL | AS_PUBLISHED)
        client.subscribe(f"{self.prefix}/{topic_filter}", options, identifier)
        client.drain()
        return f"subscribes to {topic_filter}: options {options:#x}, identifier {identifier}"

    def _unsubscribe(self, client: Client, acknowledges: bool = True) -> str:
        topic_filter = self._filter(client)
        client.filters.pop(topic_filter, None)
        client.unsubscribe(f"{self.prefix}/{topic_filter}", acknowledges)
        return f"unsubscribes from {topic_filter}"

    def _publish(self, client: Client) -> str:
        messages = [self._message() for _ in range(self.random.choice([1, 1, 4]))]
        if self.random.random() < 0.1:
            messages[0] = messages[0]._replace(payload="", retain=True)
        for message in messages:
            self._note_overlaps(message)
            client.publish(message)
        return f"publishes {messages}"

    def _filter(self, client: Client) -> str:
        return self.random.choice(sorted(client.filters if client.filters and self.random.random() < 0.6 else FILTERS))

    def _message(self) -> Message:
        topic = f"{self.prefix}/{self.random.choice(TOPICS)}"
        return Message(topic, f"m{next(self._payloads)}", self.random.randrange(3), self.random.random() < 0.2)

    def _note_overlaps(self, message: Message) -> None:
        for client in self.clients:
            if sum(message.topic.partition("/")[2] in FILTERS[one] for one in client.filters) > 1:
                client.ambiguous.add(message[:2])
