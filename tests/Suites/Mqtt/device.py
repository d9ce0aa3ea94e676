"""A client that keeps its half of a persistent session, as the specification requires, and moves between nodes."""
import itertools
import threading
import time
import traceback

from packets import Connection, Kind, Message
from waiting import NotYet, require

WINDOW = 5
PACKET_IDS = range(1, 2 * WINDOW)
"""They are few, so that the broker sees each id again soon."""
PUBLISH_INTERVAL_SECONDS = 0.05
RESPONSE_TIMEOUT_SECONDS = 10
STAY_SECONDS = (1, 10)


class Device(threading.Thread):
    """Publishes the numbers from 1 to data/NAME if it has a QoS, and subscribes at QoS 2 if it has a filter."""

    def __init__(self, name, ports, random, log, *, version=5, qos=None, topic_filter=None):
        super().__init__(name=name, daemon=True)
        self.ports, self.random, self.log = ports, random, log
        self.version, self.qos, self.topic_filter, self.topic = version, qos, topic_filter, f"data/{name}"
        self.is_publishing = self.is_stopped = self.is_subscribed = False
        self.published = self.acknowledged = self.connections = 0
        self.received, self.arrivals, self.violations = [], {}, []
        self.node = None
        """The node that has accepted the current connection."""
        self.pinned_node = None
        """If it is set, the device moves to that node and stays there."""
        self.dropped_kind, self.has_dropped = None, False
        """Packets of this kind are lost in both directions, until the connection ends."""
        self.in_flight = {}
        """By packet id and in order: the message, or None between PUBREC and PUBCOMP."""
        self._unreleased, self._packet_ids = set(), itertools.cycle(PACKET_IDS)
        self._abandoned = None

    def run(self):
        node = None
        while not self.is_stopped:
            node = self.pinned_node or self.random.choice([other for other in self.ports if other != node])
            try:
                self._visit(node)
            except NotYet as reason:
                self.log(f"{self.name} lost node {node}: {reason}")
                time.sleep(0.2)
            except Exception:
                self.violations.append(traceback.format_exc())
                raise

    def _visit(self, node):
        connection = Connection(self.ports[node], self.version)
        try:
            self._resume(connection, node)
            self._exchange(connection, node)
            ending = "takeover" if self.pinned_node else self.random.choice(["takeover", "takeover", "close", "disconnect"])
            self.log(f"{self.name} leaves node {node}: {ending}")
            if ending == "disconnect":
                connection.send(Kind.DISCONNECT)
            elif ending == "takeover":
                connection, self._abandoned = self._abandoned, connection
        finally:
            self.node, self.dropped_kind, self.has_dropped = None, None, False
            if connection:
                connection.close()

    def _resume(self, connection, node):
        if not connection.connect(self.name, is_persistent=True) and self.connections:
            self.violations.append(f"node {node} has lost the session")
        self.log(f"{self.name} is on node {node}, with {self.in_flight} in flight and {self._unreleased or 'nothing'} unreleased")
        self.node, self.connections = node, self.connections + 1
        for packet_id, message in self.in_flight.items():
            connection.publish(message, packet_id, is_repeated=True) if message else connection.send(Kind.PUBREL, packet_id)
        if self.topic_filter and not self.is_subscribed:
            connection.subscribe(self.topic_filter, 2)

    def _exchange(self, connection, node):
        """Returns when it is time to move on."""
        heard = published = pinged = time.monotonic()
        leaving = heard + self.random.uniform(*STAY_SECONDS)
        while not self.is_stopped and (self.pinned_node == node if self.pinned_node else time.monotonic() < leaving):
            now = time.monotonic()
            require(now - heard < RESPONSE_TIMEOUT_SECONDS, "it does not respond")
            if now - max(heard, pinged) > 1:
                connection.send(Kind.PINGREQ)
                pinged = now
            if self.is_publishing and len(self.in_flight) < WINDOW and now - published > PUBLISH_INTERVAL_SECONDS:
                self._publish(connection)
                published = now
            if packet := connection.receive(PUBLISH_INTERVAL_SECONDS):
                heard = time.monotonic()
                if not self._drops(packet.kind):
                    self._handle(connection, packet)

    def _publish(self, connection):
        packet_id = next(candidate for candidate in self._packet_ids if candidate not in self.in_flight)
        self.in_flight[packet_id] = Message(self.topic, str(self.published + 1), self.qos)
        self.published += 1
        connection.publish(self.in_flight[packet_id], packet_id)

    def _handle(self, connection, packet):
        if packet.code >= 0x80 and packet.kind != Kind.PUBCOMP:  # A repeated PUBREL may get "packet id not found".
            self.violations.append(f"got {packet}")
        match packet.kind:
            case Kind.PUBLISH:
                self._receive(connection, packet)
            case Kind.PUBREL:
                self._unreleased.discard(packet.id)
                self._send(connection, Kind.PUBCOMP, packet.id)
            case Kind.SUBACK:
                self.is_subscribed = True
            case Kind.PUBACK | Kind.PUBREC if self.in_flight.get(packet.id):
                self.acknowledged += 1
                if packet.kind == Kind.PUBACK:
                    del self.in_flight[packet.id]
                else:
                    self.in_flight[packet.id] = None
                    self._send(connection, Kind.PUBREL, packet.id)
            case Kind.PUBCOMP if self.in_flight.get(packet.id, ...) is None:
                del self.in_flight[packet.id]
            case Kind.PUBACK | Kind.PUBREC | Kind.PUBCOMP:
                self.violations.append(f"got {packet} with {self.in_flight} in flight")

    def _receive(self, connection, packet):
        if packet.message.qos < 2 or packet.id not in self._unreleased:
            self.arrivals.setdefault(packet.message.topic, time.monotonic())
            self.received.append(packet.message)
        if packet.message.qos == 2:
            self._unreleased.add(packet.id)
        self._send(connection, Kind.PUBREC if packet.message.qos == 2 else Kind.PUBACK, packet.id)

    def _send(self, connection, kind, packet_id):
        if not self._drops(kind):
            connection.send(kind, packet_id)

    def _drops(self, kind):
        self.has_dropped |= kind == self.dropped_kind
        return kind == self.dropped_kind
