"""Runs pgbench through exactly-once CDC into a JDBC sink and an S3 sink.

Checks that the tables end equal, that a read-committed consumer sees each change once, and that S3 holds each record once."""
import contextlib
import copy
import json
import shutil
import signal
import subprocess
from collections import Counter, defaultdict
from collections.abc import Callable
from functools import partial
from typing import Any

from fault_pipeline import Anomaly, Cluster, Pipeline, Report, restart
from fault_servers import S3, TIMEOUT_SECONDS, Postgres, Process, new_port, wait_for

# pgbench's TPC-B transaction, with deletes added. A row counts its updates, so the database shows which changes it has committed.
TABLES = ["accounts", "tellers", "branches", "history", "orders"]
INITIAL_ROWS = {"accounts": 2000, "tellers": 10, "branches": 4}
SCHEMA = "".join(f"CREATE TABLE {table} (id bigserial PRIMARY KEY, amount int NOT NULL, version int NOT NULL);" for table in TABLES)
TRANSACTION = r"""
\set account random(1, 2000)
\set teller random(1, 10)
\set branch random(1, 4)
\set delta random(-5000, 5000)
\set age random(0, 20)
BEGIN;
UPDATE accounts SET amount = amount + :delta, version = version + 1 WHERE id = :account;
UPDATE tellers SET amount = amount + :delta, version = version + 1 WHERE id = :teller;
UPDATE branches SET amount = amount + :delta, version = version + 1 WHERE id = :branch;
INSERT INTO history (amount, version) VALUES (:delta, 0) RETURNING id \gset
INSERT INTO orders VALUES (:id, :delta, 0);
DELETE FROM orders WHERE id = :id - :age;
END;
"""
DELETED = -1
BAD_AMOUNT = 1_000_000_000

Change = tuple[int, int, int, str]  # id, version, amount, operation


def change_of(row: dict[str, Any]) -> Change:
    return row["id"], row["version"], row["amount"], row["__op"]


class PostgresPipeline(Pipeline):
    tasks = 5

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        directory = cluster.directory
        self.source, self.target, self.s3 = Postgres(directory, "source"), Postgres(directory, "target"), cluster.use_s3()
        self.servers = [self.source, self.target]
        self.migrations = 0
        self.notes: list[int] = []  # The rows next to the oversized ones.
        (directory / "transaction.sql").write_text(TRANSACTION)
        self.load = Process(directory, "pgbench", [
            str(self.source.tools / "pgbench"), *self.source.login, "-n", "-c4", f"-R{cluster.rate}", "-T1000000",
            "-f", "transaction.sql", "postgres"])

    def prepare(self) -> None:
        self.target.sql(SCHEMA)
        self.source.sql(SCHEMA + "CREATE TABLE notes (id int PRIMARY KEY, body text);" + "".join(
            f"INSERT INTO {table} SELECT generate_series(1, {count}), 0, 0;" for table, count in INITIAL_ROWS.items()))
        self.load.start()

    def connectors(self) -> dict[str, dict[str, str]]:
        sink = {"topics": ",".join(TABLES), "tasks.max": "2", "consumer.override.isolation.level": "read_committed"}
        return {
            "cdc": {
                "connector.class": "io.debezium.connector.postgresql.PostgresConnector", "exactly.once.support": "required",
                "database.hostname": "127.0.0.1", "database.port": str(self.source.port), "database.user": "postgres",
                "database.dbname": "postgres", "plugin.name": "pgoutput", "topic.prefix": "bench",
                "transaction.boundary": "interval", "transaction.boundary.interval.ms": "500",
                "transforms": "unwrap,route", "transforms.unwrap.type": "io.debezium.transforms.ExtractNewRecordState",
                "transforms.unwrap.add.fields": "op", "transforms.route.type": "org.apache.kafka.connect.transforms.RegexRouter",
                "transforms.route.regex": r"bench\.public\.(.*)", "transforms.route.replacement": "$1",
            },
            "jdbc": sink | {
                "connector.class": "io.confluent.connect.jdbc.JdbcSinkConnector", "connection.user": "postgres",
                "connection.url": f"jdbc:postgresql://127.0.0.1:{self.target.port}/postgres", "insert.mode": "upsert",
                "pk.mode": "record_key", "delete.enabled": "true", "auto.evolve": "true",
                "retry.backoff.ms": "500", "connection.backoff.ms": "500",
            },
            "s3": sink | {
                "connector.class": "io.confluent.connect.s3.S3SinkConnector", "store.url": f"http://127.0.0.1:{self.s3.port}",
                "aws.access.key.id": S3.KEY, "aws.secret.access.key": S3.SECRET, "s3.region": S3.REGION, "s3.bucket.name": S3.BUCKET,
                "storage.class": "io.confluent.connect.s3.storage.S3Storage", "behavior.on.null.values": "ignore",
                "format.class": "io.confluent.connect.s3.format.json.JsonFormat", "flush.size": "100",
                "rotate.schedule.interval.ms": str(4000 if self.cluster.is_short else 10_000), "timezone": "UTC",
            },
        }

    def wait_for_flow(self) -> None:
        """Waits until a new change to every teller has reached the target, which involves both tasks of the sink."""
        if self.load.child and not self.load.is_running:
            raise RuntimeError("pgbench has exited; see its log")
        rows = self.source.sql("".join(
            f"UPDATE tellers SET version = version + 1 WHERE id = {teller + 1} RETURNING (id, version);"
            for teller in range(INITIAL_ROWS["tellers"])))
        query = f"SELECT 1 FROM tellers JOIN (VALUES {','.join(rows)}) AS sent (id, minimum) USING (id) WHERE version >= minimum"
        wait_for("new changes to reach the target", lambda: len(self.target.sql(query)) == len(rows))

    def faults(self) -> dict[str, Callable[[], None]]:
        return {
            "both databases": partial(self.kill, self.source, self.target),
            "migration": self.migrate,
            "promotion": self.promote,
            "rejected row": self.reject_row,
            "oversized row": self.skip_oversized_row,
            "source database": partial(self.kill, self.source),
            "target database": partial(self.kill, self.target),
        }

    def kill(self, *databases: Postgres) -> None:
        for database in databases:
            database.kill()
        restart(*databases)
        self.load.kill()
        self.load.start()

    def verifications(self) -> list[list[str]]:
        return [["cdc", "--sink", "jdbc", *(f"--table=public.{table}" for table in TABLES)]]

    def migrate(self) -> None:
        """Adds a column, widens it twice while it has values, and drops the one that the last migration added."""
        self.migrations += 1
        column = f"extra{self.migrations}"
        steps = [(f"ADD {column} int", "7"), (f"ALTER {column} TYPE bigint", "5000000000"), (f"ALTER {column} TYPE numeric(22, 2)", "0.75")]
        for part, (change, value) in enumerate(steps):
            self.source.sql(f"ALTER TABLE accounts {change};"
                            f"UPDATE accounts SET {column} = {value}, version = version + 1 WHERE id % 100 = {part}")
        self.source.sql(f"ALTER TABLE accounts DROP IF EXISTS extra{self.migrations - 1}")

    def promote(self) -> None:
        """A streaming replica is promoted, and takes the source's address. It has a copy of the slot, as under Patroni."""
        data, cloned = self.cluster.directory / "source", self.cluster.directory / "replica"
        self.source.kill(signal.SIGINT)
        subprocess.run(["cp", "-a", data, cloned], check=True)
        (cloned / "standby.signal").touch()
        replica = copy.copy(self.source)
        replica.name, replica.port = "replica", new_port()
        replica.login = [*self.source.login, "-p", str(replica.port)]
        replica.command = [*self.source.command, "-D", str(cloned), "-p", str(replica.port),
                           f"--primary_conninfo=host=127.0.0.1 port={self.source.port} user=postgres"]
        with contextlib.closing(replica):
            self.kill(self.source)
            restart(replica)
            wait_for("the replica to stream", lambda: replica.sql("SELECT 1 FROM pg_stat_wal_receiver WHERE status = 'streaming'"))
            self.wait_for_flow()
            self.source.kill(signal.SIGINT)
            replica.sql("SELECT pg_promote()")
            replica.kill(signal.SIGINT)
        shutil.rmtree(data)
        cloned.rename(data)
        self.kill(self.source)

    def reject_row(self) -> None:
        """The target rejects a change. The sink must suspend its partition, and continue by itself once the constraint is gone."""
        self.target.sql(f"ALTER TABLE accounts ADD CONSTRAINT small CHECK (amount < {BAD_AMOUNT // 2}) NOT VALID")
        update = "UPDATE accounts SET amount = amount + {}, version = version + 1 WHERE id = 1 RETURNING version"
        self.source.sql(update.format(BAD_AMOUNT))
        wait_for("a suspended partition", lambda: any(
            task["state"] == "RUNNING" and "of accounts-" in task.get("trace", "") for task in self.cluster.tasks_of("jdbc")))
        version, = self.source.sql(update.format(-BAD_AMOUNT))
        self.target.sql("ALTER TABLE accounts DROP CONSTRAINT small")
        
        # Later changes to that account must have arrived before the constraint can return.
        wait_for("the account to recover", lambda: self.target.sql(f"SELECT 1 FROM accounts WHERE id = 1 AND version >= {version}"))

    def skip_oversized_row(self) -> None:
        """A row does not fit a record. The source must stop at it, and skip only that row when it is configured as its status says."""
        first = 3 * len(self.notes)
        self.notes += [first, first + 2]
        self.source.sql(f"INSERT INTO notes VALUES ({first}, ''), ({first + 1}, repeat('x', 2000000)), ({first + 2}, '')")
        self.wait_for_halt("cdc", f"id={first + 1}")
        config = self.connectors()["cdc"]
        self.cluster.configure("cdc", config | {"errors.tolerance": "all"})
        self.wait_for_flow()
        self.cluster.configure("cdc", config)

    def wait_for_halt(self, connector: str, record: str) -> None:
        trace = self.cluster.wait_for_failure(connector, record)["trace"]
        if "errors.tolerance=all" not in trace or "no automatic restart" not in trace:
            raise Anomaly(f"{connector} has not failed permanently: {trace}")

    def stop_load(self) -> None:
        self.load.kill()
        self.load.child = None
        if self.source.is_running:
            sessions = "SELECT 1 FROM pg_stat_activity WHERE application_name = 'pgbench'"
            wait_for("pgbench to disconnect", lambda: not self.source.sql(sessions))

    def check(self, report: Report) -> None:
        rows = self.read_tables(self.source)
        with contextlib.suppress(TimeoutError):
            wait_for("equal tables", lambda: self.read_tables(self.target) == rows, interval=1)
        copies = self.read_tables(self.target)
        topics = {table: wait_for(f"topic {table}", partial(self.read_topic, table)) for table in TABLES}
        records = {table: Counter(change for change in topics[table] if change[1] != DELETED) for table in TABLES}
        with contextlib.suppress(TimeoutError):
            wait_for("the last objects", lambda: all(held >= records[table] for table, held in self.read_bucket().items()), interval=2)
        column = f"extra{self.migrations}"
        values, copied = (set(server.sql(f"SELECT id, trim_scale({column}) FROM accounts")) for server in (self.source, self.target))
        report(f"accounts: {column} is equal after its migration", sorted(values ^ copied))
        if self.notes:
            found = sorted(key["id"] for key, _ in wait_for("topic notes", partial(self.read_records, "notes")))
            report(f"notes: {len(found)} rows next to oversized ones are consumed once", [] if found == self.notes else found)
        for table, held in self.read_bucket().items():
            report(f"{table}: {len(rows[table])} rows are equal", sorted(rows[table] ^ copies[table]))
            report(f"{table}: {len(topics[table])} changes are consumed once", self.wrong_versions(table, rows[table], topics))
            report(f"{table}: {records[table].total()} records are in S3 once",
                   [("missing", one) for one in records[table] - held] + [("extra", one) for one in held - records[table]])

    @staticmethod
    def wrong_versions(table: str, rows: set[tuple[int, ...]], topics: dict[str, list[Change]]) -> list[Any]:
        """Returns the keys that do not have every version, in order, from the snapshot or the insert to the last."""
        seen = defaultdict(list)
        for key, version, _, _ in topics[table]:
            seen[key].append(version)
        snapshot = {key: version for key, version, _, operation in topics[table] if operation == "r"}
        expected = {key: list(range(snapshot.get(key, 0), version + 1)) for key, version, _ in rows}
        if table == "orders":
            inserted = snapshot.keys() | {key for key, _, _, operation in topics["history"] if operation == "c"}
            expected = {key: [0, DELETED] for key in inserted} | expected
        return [f"id {key} has {len(seen[key])} changes, expected {len(expected.get(key, []))}"
                for key in seen.keys() | expected.keys() if seen[key] != expected.get(key)]

    @staticmethod
    def read_tables(server: Postgres) -> dict[str, set[tuple[int, ...]]]:
        return {table: {tuple(map(int, row.split("|"))) for row in server.sql(f"SELECT id, version, amount FROM {table}")}
                for table in TABLES}

    def read_topic(self, topic: str) -> list[Change]:
        return [change_of(value) if value else (key["id"], DELETED, 0, "d") for key, value in self.read_records(topic)]

    def read_records(self, topic: str) -> list[list[Any]]:
        output = subprocess.check_output(["kcat", "-Ceq", "-b", self.cluster.bootstrap, "-t", topic, "-X", "isolation.level=read_committed",
                                          "-X", "fetch.wait.max.ms=10", "-f", r"%k\t%s\n"], timeout=TIMEOUT_SECONDS)
        return [[json.loads(field or "{}").get("payload") for field in line.split(b"\t")] for line in output.splitlines()]

    def read_bucket(self) -> dict[str, Counter[Change]]:
        held: dict[str, Counter[Change]] = {table: Counter() for table in TABLES}
        for key in self.s3.list_objects():
            if (table := key.split("/")[1]) in held:
                held[table].update(change_of(json.loads(line)) for line in self.s3.call("GET", f"/{S3.BUCKET}/{key}").splitlines())
        return held
