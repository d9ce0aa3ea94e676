"""The clients of the fault test, and the checks of what they have received."""
import collections
import itertools
import time
from random import Random

import records
from device import Device
from packets import Connection, Kind, Message
from protocol import Partition
from waiting import expect, require, retry

MESSAGES, SESSIONS = Partition("mqtt", 0), Partition("_actorbroker-mqtt-sessions", 0)
LATEST = -1
WILL_DELAY_SECONDS = 3
CLOCK_TOLERANCE_SECONDS = 0.2


class Wills:
    """Each will has a client and a topic to itself."""

    def __init__(self, ports):
        self.ports, self._numbers = ports, itertools.count()
        self.due, self.cancelled = {}, set()
        """`due` has the earliest time at which each will may be published."""

    def connect(self, node, qos, delay):
        """Returns a connection that the caller must end without DISCONNECT."""
        started = time.monotonic()
        connection, will = retry(self._connect, node, qos, delay)
        self.due[will] = started + delay - CLOCK_TOLERANCE_SECONDS
        return connection

    def connect_to_cancel(self, node):
        """Returns a function that resumes the session on another node, and then ends it. A forgotten will would be published then."""
        connection, will = retry(self._connect, node, 2, 3600)
        self.cancelled.add(will.topic)

        def reconnect(other, is_persistent):
            with Connection(self.ports[other]) as later:
                expect(later.connect(will.payload, is_persistent) == is_persistent, f"{will.payload} has the wrong sessionPresent")
                later.send(Kind.DISCONNECT)

        def cancel(other):
            connection.close()
            retry(reconnect, other, is_persistent=True)
            retry(reconnect, other, is_persistent=False)
        return cancel

    def _connect(self, node, qos, delay):
        number, connection = next(self._numbers), Connection(self.ports[node])
        will = Message(f"will/{number}", f"testator-{number}", qos)
        connection.connect(will.payload, is_persistent=delay > 0, will=will, will_delay=delay)
        return connection, will


class RetainedMessages:
    def __init__(self, ports):
        self.ports, self.expected, self._numbers = ports, {}, itertools.count()

    def change(self, node):
        """Adds two messages, replaces one and deletes another."""
        number = next(self._numbers)
        for topic, payload in [(f"kept/{number}", "new"), (f"brief/{number}", "new"), (f"kept/{number - 1}", "replaced"),
                               (f"brief/{number - 1}", "")]:
            self.expected[f"state/{topic}"] = payload
            retry(self._publish, node, Message(f"state/{topic}", payload, 1, retain=True))

    def verify(self, node):
        found = retry(self._read, node)
        expected = {topic: payload for topic, payload in self.expected.items() if payload}
        expect(found == expected, f"node {node}'s retained messages differ in {sorted(found.items() ^ expected.items())}")

    def _publish(self, node, message):
        with Connection(self.ports[node], version=4) as connection:
            connection.connect("")
            connection.publish(message, 1)
            connection.expect(Kind.PUBACK)

    def _read(self, node):
        """Retained messages precede a marker that is published after the SUBACK."""
        with Connection(self.ports[node]) as connection:
            connection.connect("")
            connection.subscribe("state/#", 0)
            connection.expect(Kind.SUBACK)
            self._publish(node, Message("state/marker", "end", 1))
            messages = (connection.expect(Kind.PUBLISH).message for _ in itertools.count())
            return {message.topic: message.payload for message in itertools.takewhile(lambda one: one.topic != "state/marker", messages)}


class Fleet:
    def __init__(self, ports, random, log):
        def create(prefix, versions, **role):
            return [Device(f"{prefix}-{index}", ports, Random(random.random()), log, version=version, **role)
                    for index, version in enumerate(versions)]

        self.publishers = create("qos1", [4, 5], qos=1) + create("qos2", [4, 5, 5, 4, 5], qos=2)
        self.subscribers = create("subscriber", [4, 5, 5, 4], topic_filter="#")
        self.members = create("member", [5, 5, 4], topic_filter="$share/workers/data/+")
        self.devices = self.publishers + self.subscribers + self.members
        self.wills, self.retained = Wills(ports), RetainedMessages(ports)

    def start(self):
        for device in self.devices:
            device.start()
        self.wait_for("have no subscription", lambda device: device.is_subscribed, self.subscribers + self.members)
        for publisher in self.publishers:
            publisher.is_publishing = True

    def stop(self):
        for device in self.devices:
            device.is_stopped = True
        for device in self.devices:
            device.join()

    def wait_for(self, complaint, condition, devices):
        def check():
            violations = [f"{device.name}: {violation}" for device in self.devices for violation in device.violations]
            expect(not violations, "; ".join(violations[:5]))
            late = [device.name for device in devices if not condition(device)]
            require(not late, f"{', '.join(late)} {complaint}")
        retry(check)

    def wait_for_progress(self):
        before = {device: device.acknowledged + len(device.received) for device in self.devices}
        self.wait_for("make no progress", lambda device: device.acknowledged + len(device.received) > before[device], self.devices)

    def verify(self, cluster):
        """Returns a summary."""
        for publisher in self.publishers:
            publisher.is_publishing = False
        self.wait_for("have messages in flight", lambda device: not device.in_flight, self.publishers)
        for subscriber in self.subscribers:
            retry(lambda device: self._require_all(device.name, device.received[:], self.wills.due), subscriber)
        retry(lambda: self._require_all("the shared subscription", self._shared_messages(), ()))
        for node in cluster.running:
            self.retained.verify(node)

        for subscriber in self.subscribers:
            self._check_stream(subscriber.name, subscriber.received[:])
            early = [will.topic for will, earliest in self.wills.due.items() if subscriber.arrivals[will.topic] < earliest]
            expect(not early, f"{early} were published before their delay had passed")
        self._check_repeats("the shared subscription", self._shared_messages())
        stored = self._read_topic(cluster)
        retry(self._require_all, "the Kafka topic", stored, self.wills.due)
        self._check_stream("the Kafka topic", stored)
        return (f"{sum(device.acknowledged for device in self.publishers)} messages acknowledged, {len(self.wills.due)} wills published, "
                f"{len(self.wills.cancelled)} cancelled, {sum(device.connections for device in self.devices)} connections")

    def _shared_messages(self):
        return [message for member in self.members for message in member.received[:]]

    def _require_all(self, receiver, messages, wills):
        expected = {(device.topic, str(number + 1)) for device in self.publishers for number in range(device.published)}
        missing = sorted((expected | {will[:2] for will in wills}) - {message[:2] for message in messages})
        require(not missing, f"{receiver} is missing {len(missing)} messages: {missing[:10]}")

    def _check_repeats(self, receiver, messages):
        topics = {source.topic for source in [*self.publishers, *self.wills.due] if source.qos == 2}
        counts = collections.Counter(message[:2] for message in messages if message[0] in topics)
        repeated = [message for message, count in counts.items() if count > 1]
        expect(not repeated, f"{receiver} has {len(repeated)} messages at QoS 2 more than once: {repeated[:10]}")

    def _check_stream(self, receiver, messages):
        """At QoS 1, a repeated message may follow later ones, so the order is that of the first copies."""
        self._check_repeats(receiver, messages)
        highest = {device.topic: 0 for device in self.publishers}
        for topic, payload, *_ in messages:
            expect(topic not in self.wills.cancelled, f"{receiver} has the cancelled {topic}")
            if topic in highest:
                expect(int(payload) <= highest[topic] + 1, f"in {receiver}, {payload} follows {highest[topic]} of {topic}")
                highest[topic] = max(highest[topic], int(payload))

    @staticmethod
    def _read_topic(cluster):
        end = cluster.call_leader(lambda broker, partition: broker.list_offset(partition, LATEST), MESSAGES)
        offset, stored = 0, []
        while offset < end:
            fetched = cluster.call_leader(lambda broker, partition, start: broker.fetch(partition, start, 1 << 20), MESSAGES, offset)
            for batch in records.decode(fetched.batches):
                stored += [(key.decode(), (value or b"").decode()) for key, value in batch.records.values() if not batch.is_control]
                offset = batch.last_offset + 1
        return stored
