"""What the Python clients share: the records that every client writes and expects, and how a check is reported.

A client of any language is a program that reads its target from the environment and prints one JSON line for each check:
    {"check": "produce zstd", "result": "passed" | "failed" | "skipped", "detail": "...", "seconds": 0.4}
INTEROP_BOOTSTRAP    host:port,…           INTEROP_RUN  prefix of every topic and group name of this run
INTEROP_REPLICATION  replicas of topics    INTEROP_RECORDS  records per check
INTEROP_DATA_DIR     the brokers' data directories, separated by commas; empty where they are not on this machine
INTEROP_SECURITY     a file of JSON where connections are secured: the settings of librdkafka and of Java's clients, and what they are made of (secured.py)
"""
import json, os, socket, ssl, struct, time, traceback

BOOTSTRAP = os.environ["INTEROP_BOOTSTRAP"]
RUN = os.environ["INTEROP_RUN"]
REPLICATION = int(os.environ["INTEROP_REPLICATION"])
DATA_DIRS = [d for d in os.environ["INTEROP_DATA_DIR"].split(",") if d]
RECORDS = int(os.environ["INTEROP_RECORDS"])
with open(os.environ.get("INTEROP_SECURITY") or os.devnull) as file:
    SECURITY = json.loads(file.read() or "{}")
CONNECT = {"bootstrap.servers": BOOTSTRAP, **SECURITY.get("librdkafka", {})}
ACCESS = ["--command-config", SECURITY["properties"]] if SECURITY else []  # for Kafka's tools
CODECS = ["none", "gzip", "snappy", "lz4", "zstd"]
PARTITIONS = 3
NO_DATA = "the broker's data directory is not known; --data-dir tells it"
DEADLINE_SECONDS = 45


class Skipped(Exception):
    """A check that cannot run here; the message says why."""


def data_of(topic, partition):
    """A directory that holds the partition; with several replicas any of them does."""
    name = "%s-%d" % (topic, partition)
    return next(folder for d in DATA_DIRS if os.path.isdir(folder := os.path.join(d, name)))


def dial(broker):
    """A connection to a broker for requests that are written by hand, logged in where that is needed."""
    host, port = broker.rsplit(":", 1)
    connection = socket.create_connection((host, int(port)), 10)
    if SECURITY:
        from kafka import scram  # which most clients do without
        connection = ssl.create_default_context(cafile=SECURITY["ca"]).wrap_socket(connection, server_hostname=host)
        mechanism = SECURITY["mechanism"]
        ask(connection, struct.pack(">hhihh", 17, 1, 1, -1, len(mechanism)) + mechanism.encode())
        login = scram.ScramClient(SECURITY["user"], SECURITY["password"], mechanism)
        for message, take in (login.first_message, login.process_server_first_message), (login.final_message, login.process_server_final_message):
            text = message().encode()
            answer = ask(connection, struct.pack(">hhihi", 36, 0, 2, -1, len(text)) + text)
            expect(answer[4:6] == b"\0\0", "the login failed: %r" % answer)
            take(answer[12:].decode())
    return connection


def ask(connection, request):
    """-> the answer, from its correlation id on"""
    connection.sendall(struct.pack(">i", len(request)) + request)
    with connection.makefile("rb") as answers:
        return answers.read(struct.unpack(">i", answers.read(4))[0])


def key(i):
    return "key-%d" % i


def value(i):
    return "value-%d-" % i + "abcdefghij" * (i % 20)


def partition(i):
    return i % PARTITIONS


def expect(condition, message):
    if not condition:
        raise AssertionError(message)


def equal(actual, expected, what):
    expect(actual == expected, "%s: expected %s, got %s" % (what, _cut(expected), _cut(actual)))


def _cut(x, most=300):
    s = repr(x)
    return s if len(s) <= most else s[:most] + "…"


def await_condition(condition, what, step=lambda: time.sleep(0.05), seconds=DEADLINE_SECONDS):
    """Calls `step` until `condition` holds; fails after the deadline."""
    end = time.monotonic() + seconds
    while not condition():
        expect(time.monotonic() < end, "not within %d s: %s" % (seconds, what))
        step()


def grow_old(segment_ms):
    """Waits until what is written next is so much younger than all before it that it begins a segment of its own."""
    end = time.monotonic() + 2 * segment_ms / 1000
    await_condition(lambda: time.monotonic() > end, "the clock to move on")


def check(name, action, *arguments):
    """Runs one check and prints its line. `action` may return a short detail."""
    started = time.monotonic()
    try:
        detail, result = action(*arguments) or "", "passed"
    except Skipped as reason:
        detail, result = str(reason), "skipped"
    except Exception as error:
        traceback.print_exc()
        detail, result = "%s: %s" % (type(error).__name__, error), "failed"
    line = {"check": name, "result": result, "detail": " ".join(detail.split()), "seconds": round(time.monotonic() - started, 2)}
    print(json.dumps(line), flush=True)
    return result == "passed"
