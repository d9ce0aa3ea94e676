"""A client that writes without a pause, and one that reads along, while something is done to the cluster."""
import ctypes, threading, time

from checks import await_condition, equal
from secured import LIBRDKAFKA

ctypes.CDLL(LIBRDKAFKA, ctypes.RTLD_GLOBAL)  # before the module below looks for one
from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition


class Load:
    """Numbered records, in order. `end` fails when one was refused or lost, came twice or in another order, or when a client was told something that trying again does not help against."""

    def __init__(self, settings, topic, interval=0.005):
        self.topic, self.interval, self.stopping = topic, interval, threading.Event()
        self.errors, self.acknowledged, self.read = [], 0, []
        common = {**settings, "error_cb": self._note, "log_level": 2, "reconnect.backoff.max.ms": 1000, "topic.metadata.refresh.interval.ms": 5000}
        self.producer = Producer({**common, "enable.idempotence": True, "linger.ms": 5, "delivery.timeout.ms": 120000})
        self.consumer = Consumer({**common, "group.id": topic, "enable.auto.commit": False})
        self.consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
        self.threads = [threading.Thread(target=action, daemon=True) for action in (self._write, self._read)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        self.advance()
        return self

    def _note(self, error):
        if error.fatal() or error.code() in (KafkaError._AUTHENTICATION, KafkaError.TOPIC_AUTHORIZATION_FAILED, KafkaError.GROUP_AUTHORIZATION_FAILED):
            self.errors.append(str(error))

    def _write(self):
        sent = 0
        def delivered(error, _):
            if error:
                self.errors.append(str(error))
            else:
                self.acknowledged += 1
        while not self.stopping.wait(self.interval):
            self.producer.produce(self.topic, b"%d" % sent, partition=0, on_delivery=delivered)
            self.producer.poll(0)
            sent += 1
        self.producer.flush(120)
        self.sent = sent

    def _read(self):
        while self.threads[0].is_alive() or len(self.read) < self.acknowledged:
            record = self.consumer.poll(0.1)
            if record and record.error():
                self._note(record.error())
            elif record:
                self.read.append(int(record.value()))

    def advance(self, count=100, seconds=0):
        """Waits until so many more records were acknowledged and read, after so long."""
        time.sleep(seconds)
        wanted = self.acknowledged + count, len(self.read) + count
        await_condition(lambda: self.errors or (self.acknowledged >= wanted[0] and len(self.read) >= wanted[1]), "%d more records of %s" % (count, self.topic), seconds=120)
        equal(self.errors, [], "errors of clients")

    def __exit__(self, problem, *_):
        self.stopping.set()
        for thread in self.threads:
            thread.join(0 if problem else 180)
        if not problem:
            equal(self.errors, [], "errors of clients")
            wrong = [(place, number) for place, number in enumerate(self.read) if place != number]
            equal((len(self.read), wrong[:5]), (self.sent, []), "records read, and those out of place")
            self.consumer.close()
