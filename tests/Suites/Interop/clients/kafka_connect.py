#!/usr/bin/python3
"""Kafka Connect in distributed mode with exactly once for sources: two workers run the connectors of connect/*.java. The source has
no end; it is stopped when its records are counted, and its offsets then tell how many there must be."""
import glob, json, os, re, signal, subprocess, tempfile, time, urllib.error, urllib.request

from confluent_kafka import Consumer, TopicPartition

from checks import ACCESS, BOOTSTRAP, CONNECT, RECORDS, REPLICATION, RUN, SECURITY, await_condition, check, equal, expect
from free_port import free_port
from tools import KAFKA, RELEASE

HERE = os.path.dirname(os.path.realpath(__file__))
GROUP, TOPIC, SOURCE, SINK = RUN + "-connect", RUN + "-connect-numbers", "numbers", "file"
TASKS = 2
MORE = RECORDS // 2  # records that each task must add before the next thing happens to it
SECONDS = 120


class Worker:
    """A process of connect-distributed."""
    classes = ""

    def __init__(self, directory, name):
        self.port, self.settings, self.process = free_port(), os.path.join(directory, name + ".properties"), None
        settings = {"bootstrap.servers": BOOTSTRAP, "group.id": GROUP, "listeners": "http://127.0.0.1:%d" % self.port, "exactly.once.source.support": "enabled",
                    "key.converter": "org.apache.kafka.connect.storage.StringConverter", "value.converter": "org.apache.kafka.connect.storage.StringConverter",
                    "offset.storage.partitions": 5, "session.timeout.ms": 6000, "heartbeat.interval.ms": 1000, "scheduled.rebalance.max.delay.ms": 0,
                    "plugin.discovery": "service_load",
                    "worker.sync.timeout.ms": 60000}  # a task whose worker cannot read the topic of configurations for so long has failed for good
        for kind in "", "producer.", "consumer.", "admin.":
            settings.update({kind + name: value for name, value in SECURITY.get("java", {}).items()})
        for kind in "config", "offset", "status":
            settings.update({kind + ".storage.topic": "%s-%s" % (GROUP, kind), kind + ".storage.replication.factor": REPLICATION})
        with open(self.settings, "w") as f:
            f.writelines("%s=%s\n" % s for s in settings.items())

    def start(self):
        self.process = subprocess.Popen([*RELEASE.java(self.classes), "-Xmx512m",
                                         "org.apache.kafka.connect.cli.ConnectDistributed", self.settings], stdin=subprocess.DEVNULL, stdout=2)

    def send(self, signal_):
        self.process.send_signal(signal_)
        if signal_ == signal.SIGKILL:
            self.process.wait()

    def ask(self, method, path, body=None):
        """An answer of the REST interface. While workers rebalance, and before one listens, there is none yet."""
        answer, why = [], [None]
        def once():
            data = None if body is None else json.dumps(body).encode()
            request = urllib.request.Request("http://127.0.0.1:%d%s" % (self.port, path), data, {"Content-Type": "application/json"}, method=method)
            try:
                with urllib.request.urlopen(request, timeout=30) as response:
                    answer.append(json.loads(response.read() or b"null"))
            except (OSError, urllib.error.HTTPError) as error:
                expect(getattr(error, "code", 409) in (404, 409, 500, 503), "%s %s: %s" % (method, path, error))
                time.sleep(0.2)
        await_condition(lambda: answer, "%s %s" % (method, path), once, SECONDS)
        return answer[0]

    def workers_of(self, connector):
        """The workers that run its tasks."""
        return [t["worker_id"] for t in self.ask("GET", "/connectors/%s/status" % connector)["tasks"] if t["state"] == "RUNNING"]


class Reader:
    """Reads what is committed, in order, with the numbers that each partition has."""

    def __init__(self):
        self.consumer = Consumer({**CONNECT, "group.id": GROUP + "-reader", "isolation.level": "read_committed", "enable.auto.commit": False})
        self.consumer.assign([TopicPartition(TOPIC, p, 0) for p in range(TASKS)])
        self.numbers, self.last = [[] for _ in range(TASKS)], [-1] * TASKS

    def more(self):
        for message in self.consumer.consume(1000, 0.2):
            expect(message.error() is None, "consume: %s" % message.error())
            self.numbers[message.partition()].append(int(message.value()))
            self.last[message.partition()] = message.offset()

    def await_more(self, what):
        """Until each task has committed more than was in the log or on its way to it."""
        ends = [self.consumer.get_watermark_offsets(TopicPartition(TOPIC, p), 30)[1] + MORE for p in range(TASKS)]
        await_condition(lambda: all(last >= end for last, end in zip(self.last, ends)), what, self.more, SECONDS)

    def expect_exactly(self, counts):
        await_condition(lambda: sum(map(len, self.numbers)) >= sum(counts), "%s records" % counts, self.more)
        self.more()
        for partition, (numbers, count) in enumerate(zip(self.numbers, counts)):
            equal(numbers, list(range(count)), "numbers of partition %d" % partition)


def transactional_ids():
    output = subprocess.run([KAFKA + "/tool", "transactions", "--bootstrap-server", BOOTSTRAP, *ACCESS, "list"], stdout=subprocess.PIPE, text=True, timeout=60, check=True).stdout
    return re.findall(r"^(\S*%s\S*)\s+\d" % re.escape(GROUP), output, re.M)


def offsets(worker):
    """How many records each task has written, as the topic of offsets tells."""
    found = worker.ask("GET", "/connectors/%s/offsets" % SOURCE)["offsets"]
    return [next(o["offset"]["next"] for o in found if o["partition"] == {"partition": p}) for p in range(TASKS)]


def starts():
    source = {"connector.class": "NumberSource", "topic": TOPIC, "tasks.max": str(TASKS), "exactly.once.support": "required",
              "topic.creation.default.partitions": str(TASKS), "topic.creation.default.replication.factor": str(REPLICATION)}
    for worker in first, second:
        worker.start()
    for worker in first, second:
        worker.ask("GET", "/")
    first.ask("PUT", "/connectors/%s/config" % SOURCE, source)
    await_condition(lambda: len(set(first.workers_of(SOURCE))) == 2, "a task on each worker", seconds=SECONDS)
    reader.append(Reader())
    reader[0].await_more("records of both tasks")
    ids = transactional_ids()
    equal(sorted(ids), sorted(["connect-cluster-" + GROUP] + ["%s-%s-%d" % (GROUP, SOURCE, t) for t in range(TASKS)]), "transactional ids")


def survives_a_kill():
    second.send(signal.SIGKILL)
    reader[0].await_more("records of both tasks after a worker was killed")
    second.start()
    await_condition(lambda: len(set(first.workers_of(SOURCE))) == 2, "a task on each worker again", seconds=SECONDS)


def fences_a_zombie():
    """A worker that stands still loses its task to the other, and goes on in the middle of a transaction."""
    second.send(signal.SIGSTOP)
    try:
        reader[0].await_more("records of both tasks while a worker stands still")
    finally:
        second.send(signal.SIGCONT)
    reader[0].await_more("records of both tasks after it went on")


def counts_exactly():
    first.ask("PUT", "/connectors/%s/stop" % SOURCE)
    await_condition(lambda: not first.workers_of(SOURCE), "the end of the tasks", seconds=SECONDS)
    counts = offsets(first)
    reader[0].expect_exactly(counts)
    return "%d records" % sum(counts)


def reaches_a_sink():
    lines, file = [], os.path.join(directory, "sink")
    first.ask("PUT", "/connectors/%s/config" % SINK, {"connector.class": "FileSink", "topics": TOPIC, "file": file, "tasks.max": "1",
                                                     "consumer.override.isolation.level": "read_committed"})
    expected = sorted("%d %d" % (p, n) for p, numbers in enumerate(reader[0].numbers) for n in numbers)
    def look():
        time.sleep(0.1)
        lines[:] = open(file).read().splitlines() if os.path.exists(file) else []
    await_condition(lambda: len(set(lines)) >= len(expected), "%d lines" % len(expected), look, SECONDS)
    equal(sorted(set(lines)), expected, "lines")


with tempfile.TemporaryDirectory(prefix="interop-connect.") as directory:
    Worker.classes = os.path.join(directory, "classes")
    subprocess.run(["javac", "-nowarn", "-d", Worker.classes, "-cp", RELEASE.classpath, *glob.glob(HERE + "/connect/*.java")], check=True, stdout=2)
    os.makedirs(Worker.classes + "/META-INF/services")
    for kind, name in ("source.SourceConnector", "NumberSource"), ("sink.SinkConnector", "FileSink"):
        with open(Worker.classes + "/META-INF/services/org.apache.kafka.connect." + kind, "w") as f:
            f.write(name + "\n")
    first, second, reader = Worker(directory, "first"), Worker(directory, "second"), []
    try:
        _ = (check("source in two workers", starts) and check("a worker is killed", survives_a_kill) and check("a worker stands still and goes on", fences_a_zombie)
             and check("each record once, as the offsets tell", counts_exactly) and check("sink", reaches_a_sink))
    finally:
        for worker in first, second:
            if worker.process:
                worker.send(signal.SIGKILL)
