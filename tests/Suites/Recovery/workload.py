"""The applications of the drill. Each remembers what it did, so that the checks know what must have survived."""
import collections
import itertools
import json
import subprocess
import threading

from fault_servers import PROGRAM, TIMEOUT_SECONDS, TRANSIENT, wait_for

ORDERS, EVENTS, PROFILES, JOBS, WORKERS = "shop.public.orders", "events", "profiles", "jobs", "workers"
QUERY_PREFIX = "_confluent-ksql-actorbroker_query_CTAS_TOTALS_"
AVRO = {"key.converter": "io.confluent.connect.avro.AvroConverter", "value.converter": "io.confluent.connect.avro.AvroConverter"}

TOPICS = {
    ORDERS: {},
    EVENTS: {"remote.storage.enable": "true", "segment.bytes": "32768", "local.retention.bytes": "1"},
    PROFILES: {"cleanup.policy": "compact", "segment.bytes": "2048", "min.cleanable.dirty.ratio": "0.01"},
    JOBS: {},
}

# The permissions that the manual lists for each role. A name that ends in * is a prefix.
GRANTS = [
    ("shop", "CLUSTER", "kafka-cluster", "ALTER_CONFIGS"), ("shop", "TOPIC", ORDERS, "WRITE READ"),
    ("shop", "TOPIC", "_actorbroker-connect-offsets", "WRITE"), ("shop", "TRANSACTIONAL_ID", "actorbroker-connect-shop-*", "WRITE"),
    ("lake", "CLUSTER", "kafka-cluster", "ALTER_CONFIGS"), ("lake", "TOPIC", ORDERS, "READ"), ("lake", "GROUP", "connect-lake", "READ"),
    ("analyst", "TOPIC", ORDERS, "READ"), ("analyst", "TOPIC", "TOTALS", "CREATE READ WRITE"),
    ("analyst", "TOPIC", f"{QUERY_PREFIX}*", "CREATE READ WRITE DELETE"), ("analyst", "GROUP", f"{QUERY_PREFIX}*", "READ"),
    ("analyst", "TRANSACTIONAL_ID", f"{QUERY_PREFIX}*", "WRITE"),
    ("app", "TOPIC", EVENTS, "WRITE"), ("app", "TOPIC", PROFILES, "WRITE"), ("app", "TOPIC", JOBS, "WRITE READ"),
    ("app", "GROUP", WORKERS, "READ"),
    ("mirror", "TOPIC", "*", "READ DESCRIBE_CONFIGS"), ("mirror", "GROUP", "*", "DESCRIBE DESCRIBE_CONFIGS"),
    ("mirror", "CLUSTER", "kafka-cluster", "DESCRIBE DESCRIBE_CONFIGS CLUSTER_ACTION"),
    ("mirror", "TOPIC", "_actorbroker-connect-configs", "READ DESCRIBE_CONFIGS"),
    ("mirror", "TOPIC", "_confluent-ksql-actorbroker__command_topic", "READ DESCRIBE_CONFIGS"),
]

# A row counts its changes, and a trigger lists them in a table that is not captured.
SCHEMA = """
    CREATE TABLE orders (id serial PRIMARY KEY, region text NOT NULL, amount int NOT NULL, version int NOT NULL DEFAULT 0);
    ALTER TABLE orders REPLICA IDENTITY FULL;
    CREATE TABLE history (operation text, id int, version int, region text);
    CREATE FUNCTION remember() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      INSERT INTO history VALUES (translate(left(TG_OP, 1), 'IUD', 'cud'), coalesce(NEW.id, OLD.id), coalesce(NEW.version, OLD.version),
        coalesce(NEW.region, OLD.region));
      RETURN NULL;
    END $$;
    CREATE TRIGGER remember AFTER INSERT OR UPDATE OR DELETE ON orders FOR EACH ROW EXECUTE FUNCTION remember();
    INSERT INTO orders (region, amount) SELECT 'region-' || n % 5, n FROM generate_series(1, 50) n;
"""
TRANSACTION = """
    BEGIN;
    INSERT INTO orders (region, amount) SELECT 'region-' || floor(random() * 5), random() * 1000 FROM generate_series(1, 3);
    UPDATE orders SET amount = random() * 1000, version = version + 1 WHERE id IN (SELECT id FROM orders ORDER BY random() LIMIT 4);
    DELETE FROM orders WHERE id IN (SELECT id FROM orders ORDER BY random() LIMIT 2);
    COMMIT;
"""

# A change that is missing or counted twice alters both columns.
STATEMENTS = [
    f"CREATE STREAM changes WITH (KAFKA_TOPIC='{ORDERS}', VALUE_FORMAT='AVRO');",
    ("CREATE TABLE totals AS SELECT COALESCE(after->region, before->region) AS region, COUNT(*) AS changes, "
     "SUM(COALESCE(after->amount, 0) - COALESCE(before->amount, 0)) AS amount "
     "FROM changes GROUP BY COALESCE(after->region, before->region);"),
]


def create_topics_and_acls(cluster):
    for name, configs in TOPICS.items():
        cluster.change("POST", "/api/v1/topics", {"name": name, "partitions": 2, "replicationFactor": 3, "configs": configs})
    grant(cluster, GRANTS)
    cluster.cli("configs", "--alter", "--entity-type", "groups", "--entity-name", WORKERS,
                "--add-config", "share.auto.offset.reset=earliest,share.isolation.level=read_committed")


def grant(cluster, grants):
    for user, kind, name, operations in grants:
        is_prefix = name != "*" and name.endswith("*")
        for operation in operations.split():
            cluster.change("POST", "/api/v1/acls", {
                "resourceType": kind, "resourceName": name[:-1] if is_prefix else name, "principal": f"User:{user}", "host": "*",
                "patternType": "PREFIXED" if is_prefix else "LITERAL", "operation": operation, "permission": "ALLOW"})


def create_pipeline(cluster, postgres, store):
    cluster.change("PUT", "/connect/connectors/shop/config", AVRO | {
        "connector.class": "io.debezium.connector.postgresql.PostgresConnector", "exactly.once.support": "required",
        "database.hostname": "127.0.0.1", "database.port": postgres.port, "database.user": "postgres", "database.dbname": "postgres",
        "topic.prefix": "shop", "table.include.list": "public.orders", "publication.autocreate.mode": "filtered",
        "lsn.flush.delay.ms": 3_600_000}, "shop")
    cluster.change("PUT", "/connect/connectors/lake/config", AVRO | store.sink_settings() | {
        "topics": ORDERS, "flush.size": 1000, "rotate.interval.ms": 1500, "behavior.on.null.values": "ignore"}, "lake")
    cluster.get(f"/registry/subjects/{ORDERS}-value/versions/1")
    properties = {"auto.offset.reset": "earliest", "processing.guarantee": "exactly_once_v2", "commit.interval.ms": 300}
    for statement in STATEMENTS:
        cluster.change("POST", "/sql/ksql", {"ksql": statement, "streamsProperties": properties}, "analyst")


def read_archive(store):
    """Counts each change in the objects that a reader of the lake sees."""
    changes = collections.Counter()
    for key in store.list_objects():
        if key.startswith(f"topics/{ORDERS}/"):
            for change in map(json.loads, store.call("GET", f"/{store.BUCKET}/{key}").splitlines()):
                row = change["after"] or change["before"]
                changes[f"{change['op'].replace('r', 'c')}|{row['id']}|{row['version']}"] += 1
    return changes


class Repeater(threading.Thread):
    """Calls a function until it is stopped. An unavailable server delays the next call."""

    def __init__(self, step, interval):
        super().__init__(daemon=True)
        self.step, self.interval, self.stopping, self.steps, self.error = step, interval, threading.Event(), 0, None
        self.start()

    def run(self):
        while not self.stopping.wait(self.interval):
            try:
                self.step()
                self.steps += 1
            except TRANSIENT as error:
                self.error = error

    def advance(self, steps):
        def has_advanced():
            if self.steps < target and self.error:
                raise self.error
            return self.steps >= target
        target = self.steps + steps
        wait_for(f"{steps} more calls of {self.step.__qualname__}", has_advanced, interval=0.05)

    def stop(self):
        self.stopping.set()
        self.join(TIMEOUT_SECONDS)


class Producer:
    """Writes records that never repeat, and remembers the offset of each acknowledged one."""

    def __init__(self):
        self.numbers = itertools.count()
        self.logs = {(topic, partition): {} for topic in (EVENTS, PROFILES, JOBS) for partition in (0, 1)}
        self.pending = None
        self.topics = itertools.cycle((EVENTS, PROFILES, JOBS))

    def step(self, cluster):
        """Sends one request. After a failure it repeats that request, whose idempotency key prevents duplicates."""
        if not self.pending:
            topic = next(self.topics)
            self.pending = topic, [self.create_record(topic, next(self.numbers)) for _ in range(10)], f"request-{next(self.numbers)}"
        topic, records, key = self.pending
        response = cluster.call("POST", f"/rest/topics/{topic}", {"records": records}, "app",
                                {"Content-Type": "application/vnd.kafka.text.v2+json", "Idempotency-Key": key})
        if any(result.get("error_code") for result in response["offsets"]):
            raise OSError(f"failed to produce to {topic}: {response}")
        for record, result in zip(records, response["offsets"], strict=True):
            self.logs[topic, record["partition"]][result["offset"]] = record["key"], record["value"]
        self.pending = None

    def keep_until(self, ends):
        """Forgets the records that a recovery reported as lost, and returns their number."""
        topic, records, _ = self.pending or (None, [], None)
        self.pending, lost = None, 0
        for (name, partition), log in self.logs.items():
            acknowledged, end = len(log), ends[name, partition]
            unanswered = [(one["key"], one["value"]) for one in records if (topic, one["partition"]) == (name, partition)]
            assert end <= acknowledged + len(unanswered), f"{name}-{partition} is reported to end at {end}, beyond what was sent"
            log.update(enumerate(unanswered, acknowledged))
            self.logs[name, partition] = {offset: record for offset, record in log.items() if offset < end}
            lost += max(0, acknowledged - end)
        return lost

    def jobs(self):
        return {value for partition in (0, 1) for _, value in list(self.logs[JOBS, partition].values())}

    @staticmethod
    def create_record(topic, number):
        if topic == PROFILES:
            return {"partition": number % 2, "key": f"user-{number % 26}", "value": None if number % 7 == 0 else f"profile-{number}"}
        return {"partition": number % 2, "key": None, "value": f"event-{number}," * 200 if topic == EVENTS else f"job-{number}"}


class ShareWorker:
    """A member of the share group, which prints the jobs that it receives."""

    def __init__(self, cluster):
        self.path = cluster.directory / cluster.name / "jobs"
        with open(self.path, "w") as jobs, open(f"{self.path}.log", "w") as log:
            self.process = subprocess.Popen([PROGRAM, "share-consume", "--topic", JOBS, "--group", WORKERS, *cluster.arguments("app")],
                                            cwd=cluster.directory, stdout=jobs, stderr=log)

    def received(self):
        return set(self.path.read_text().split("\n")[:-1])

    def close(self):
        self.process.kill()
        self.process.wait()
