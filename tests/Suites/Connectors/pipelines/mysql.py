"""Runs a load on MySQL and on MariaDB through exactly-once CDC, starting before their snapshots.

Checks that replaying each topic gives the table, that PyIceberg finds it in an Iceberg mirror, and that no change is delivered twice."""
import contextlib
import copy
import json
import os
import shutil
import signal
import subprocess
import threading
from collections import Counter
from collections.abc import Callable
from functools import partial
from pathlib import Path
from random import Random
from typing import Any

from fault_pipeline import Cluster, Pipeline, Report, restart
from fault_servers import S3, TIMEOUT_SECONDS, Process, new_port, wait_for
from pipelines.iceberg import PEER

ROWS = 3000
SNAPSHOT_SECONDS = 5
MYSQLD = Path(os.environ.get("CONNECTOR_SERVERS", "/var/tmp/actorbroker-servers")) / "mysql-server/bin/mysqld"


class BinlogServer(Process):
    def __init__(self, directory: Path, name: str) -> None:
        self.port = new_port()
        common = ["--no-defaults", f"--datadir={directory / name}", "--innodb-buffer-pool-size=32M"]
        user = ["--user=root"] if os.geteuid() == 0 else []
        if name == "mysql":
            setup = [str(MYSQLD), *common, *user, "--initialize-insecure"]
            program = [str(MYSQLD), *common, "--mysqlx=OFF", "--gtid-mode=ON", "--enforce-gtid-consistency=ON", "--performance-schema=OFF"]
        else:
            setup = ["mariadb-install-db", *common, "--auth-root-authentication-method=normal"]
            program = ["/usr/sbin/mariadbd", *common, "--binlog-format=ROW", "--sync-binlog=1"]
        subprocess.run(setup, check=True, capture_output=True)
        super().__init__(directory, name, [*program, *user, "--log-bin=binlog", "--server-id=1", "--bind-address=127.0.0.1",
                                           f"--port={self.port}", f"--socket={directory / name}.socket"])

    def run(self, sql: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["mariadb", "--no-defaults", "-h127.0.0.1", f"-P{self.port}", "-uroot", "-NB"],
                              input=sql, capture_output=True, text=True, timeout=TIMEOUT_SECONDS, check=False)

    def sql(self, sql: str) -> str:
        result = self.run(sql)
        result.check_returncode()
        return result.stdout

    def is_ready(self) -> bool:
        return self.run("DO 1").returncode == 0

    def clone(self) -> "BinlogServer":
        """Stops the server, and returns another with the same data, but with its own identity and port."""
        self.kill(signal.SIGTERM)
        other = copy.copy(self)
        other.name, other.port = f"{self.name}-replica", new_port()
        data = self.directory / other.name
        shutil.copytree(self.directory / self.name, data, ignore=shutil.ignore_patterns("auto.cnf"))
        other.command = [*self.command, f"--datadir={data}", f"--port={other.port}", f"--socket={data}.socket",
                         f"--server-id={other.port}", "--log-slave-updates"]
        return other

    def follow(self, primary: "BinlogServer") -> None:
        """Replicates by GTID. Its own binlog then has other files and positions than the primary's."""
        self.sql("FLUSH BINARY LOGS;" + (
            f"CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = {primary.port}, SOURCE_USER = 'root',"
            "SOURCE_AUTO_POSITION = 1;" if primary.name == "mysql" else
            "SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos;"
            f"CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = {primary.port}, MASTER_USER = 'root', MASTER_USE_GTID = slave_pos;"
        ) + "START REPLICA")

    def replace_with(self, replica: "BinlogServer") -> None:
        self.kill()
        replica.sql("STOP REPLICA; RESET REPLICA ALL")
        replica.kill(signal.SIGTERM)
        shutil.rmtree(self.directory / self.name)
        (self.directory / replica.name).rename(self.directory / self.name)
        self.command.append(f"--server-id={replica.port}")
        restart(self)


class BinlogPipeline(Pipeline):
    tasks = 3

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        self.sources = [BinlogServer(cluster.directory, name) for name in ("mysql", "mariadb")]
        self.servers = [*self.sources]
        self.store = {"s3.endpoint": f"http://127.0.0.1:{cluster.use_s3().port}", "s3.access-key-id": S3.KEY,
                      "s3.secret-access-key": S3.SECRET, "client.region": S3.REGION}
        self.migrations = 0
        self.writing = threading.Lock()
        self.stopping = threading.Event()
        self.load = threading.Thread(target=self.write, daemon=True)

    def prepare(self) -> None:
        for source in self.sources:
            source.sql("CREATE DATABASE shop; USE shop; CREATE TABLE marks (id SERIAL PRIMARY KEY);"
                       "CREATE TABLE delay (id SERIAL PRIMARY KEY); INSERT INTO delay VALUES ();"
                       "CREATE TABLE items (id SERIAL PRIMARY KEY, version INT NOT NULL);"
                       f"INSERT INTO items (version) VALUES {','.join(['(0)'] * ROWS)}")
        self.load.start()

    def write(self) -> None:
        """A row counts its updates, so each change is unique. The statements fail while a server is down."""
        random = Random(1)
        while not self.stopping.wait(0.5):
            for source in self.sources:
                with self.writing:
                    source.run("USE shop;" + "".join(
                        f"BEGIN; UPDATE items SET version = version + 1 WHERE id = {random.randrange(ROWS)};"
                        f"INSERT INTO items (version) VALUES (0); DELETE FROM items WHERE id = {random.randrange(20 * ROWS)}; COMMIT;"
                        for _ in range(max(1, self.cluster.rate // 4))))

    def connectors(self) -> dict[str, dict[str, str]]:
        classes = {"mysql": "mysql.MySqlConnector", "mariadb": "mariadb.MariaDbConnector"}
        catalog = self.store | {"type": "actorbroker", "warehouse": f"s3://{S3.BUCKET}/lake"}
        mirror = {f"iceberg.catalog.{name}": value for name, value in catalog.items()} | {
            "connector.class": "IcebergSinkConnector", "topics": "mysql.shop.items", "transforms": "cdc",
            "transforms.cdc.type": "org.apache.iceberg.connect.transforms.DebeziumTransform", "iceberg.tables.cdc-field": "_cdc.op",
            "iceberg.tables": "shop.items", "iceberg.tables.auto-create-enabled": "true", "iceberg.tables.evolve-schema-enabled": "true",
            "iceberg.tables.schema-force-optional": "true", "iceberg.control.commit.interval-ms": "3000",
        }
        return {"mirror": mirror} | {source.name: {
            "connector.class": f"io.debezium.connector.{classes[source.name]}", "exactly.once.support": "required",
            "database.hostname": "127.0.0.1", "database.port": str(source.port), "database.user": "root", "topic.prefix": source.name,
            "database.server.id": "5400",
            "database.include.list": "shop", "schema.history.internal.kafka.topic": f"{source.name}-history", "max.batch.size": "200",
            "tombstones.on.delete": "false", "value.converter": "org.apache.kafka.connect.json.JsonConverter",
            "value.converter.schemas.enable": str(source.name == "mysql").lower(),
            # The snapshot reads this table first, so the load changes the items between its start and their query.
            "snapshot.select.statement.overrides": "shop.delay",
            "snapshot.select.statement.overrides.shop.delay": f"SELECT * FROM shop.delay WHERE SLEEP({SNAPSHOT_SECONDS}) = 0",
        } for source in self.sources}

    def values(self, source: BinlogServer, table: str) -> list[Any]:
        output = subprocess.run(["kcat", "-Ceq", "-b", self.cluster.bootstrap, "-t", f"{source.name}.shop.{table}", "-X",
                                 "isolation.level=read_committed", "-X", "fetch.wait.max.ms=10"],
                                capture_output=True, timeout=TIMEOUT_SECONDS, check=False).stdout
        return [value.get("payload", value) for value in map(json.loads, output.splitlines())]

    def changes(self, source: BinlogServer, table: str) -> list[tuple[str, int, int]]:
        rows = [(value["op"], value["after"] or value["before"]) for value in self.values(source, table)]
        return [(operation, row["id"], row.get("version", 0)) for operation, row in rows]

    def has_mark(self, source: BinlogServer, mark: int) -> bool:
        return any(row == mark for _, row, _ in self.changes(source, "marks"))

    def wait_for_flow(self) -> None:
        for source in self.sources:
            mark = int(source.sql("INSERT INTO shop.marks VALUES (); SELECT LAST_INSERT_ID()"))
            wait_for(f"a change from {source.name}", partial(self.has_mark, source, mark))

    def faults(self) -> dict[str, Callable[[], None]]:
        causes: dict[str, Callable[[BinlogServer], None]] = {"kill": self.kill, "promote a replica of": self.promote}
        return {"migration": self.migrate} | {
            f"{name} {source.name}": partial(cause, source) for name, cause in causes.items() for source in self.sources}

    @staticmethod
    def kill(source: BinlogServer) -> None:
        source.kill()
        restart(source)

    def verifications(self) -> list[list[str]]:
        return [["mysql", "--table=shop.items", "--sink=mirror"], ["mariadb", "--table=shop.items"]]

    def migrate(self) -> None:
        """Adds a first column, widens it while it has values, and drops the one that the last migration added."""
        self.migrations += 1
        column = f"extra{self.migrations}"
        update = f"UPDATE items SET version = version + 1, {column} ="
        for source in self.sources:
            source.sql(f"USE shop; ALTER TABLE items ADD {column} INT FIRST; {update} 7 WHERE id % 100 = 0; FLUSH BINARY LOGS; DO SLEEP(1);"
                       f"ALTER TABLE items MODIFY {column} BIGINT; {update} 5000000000 WHERE id % 100 = 1;"
                       + (f"ALTER TABLE items DROP extra{self.migrations - 1}" if self.migrations > 1 else ""))

    def promote(self, source: BinlogServer) -> None:
        """A replica follows the load, catches up while writes wait, and then takes the address of the killed primary."""
        with contextlib.closing(source.clone()) as replica:
            restart(source, replica)
            replica.follow(source)
            self.wait_for_flow()
            with self.writing:
                mark = int(source.sql("INSERT INTO shop.marks VALUES (); SELECT LAST_INSERT_ID()"))
                wait_for("the replica to catch up", lambda: replica.sql(f"SELECT 1 FROM shop.marks WHERE id = {mark}"))
                source.replace_with(replica)

    def compare_mirror(self) -> list[str]:
        columns = ["id", "version", f"extra{self.migrations}"]
        catalog = self.store | {"uri": f"http://127.0.0.1:{self.cluster.brokers[0].http}/iceberg"}
        rows = map(json.loads, subprocess.check_output([*PEER, "read", json.dumps(catalog), "shop.items"], text=True).splitlines())
        found = Counter("\t".join("NULL" if row[name] is None else str(row[name]) for name in columns) for row in rows)
        table = Counter(self.sources[0].sql(f"SELECT {', '.join(columns)} FROM shop.items").splitlines())
        return sorted((found - table) + (table - found))

    def stop_load(self) -> None:
        self.stopping.set()
        if self.load.is_alive():
            self.load.join()

    def check(self, report: Report) -> None:
        with contextlib.suppress(TimeoutError):
            wait_for("an equal mirror", lambda: not self.compare_mirror(), interval=2)
        report("PyIceberg finds MySQL's rows in the mirror", self.compare_mirror())
        for source in self.sources:
            changes = self.changes(source, "items")
            latest = {row: (operation, version) for operation, row, version in changes}
            replayed = {f"{row}\t{version}" for row, (operation, version) in latest.items() if operation != "d"}
            table = set(source.sql("SELECT id, version FROM shop.items").splitlines())
            report(f"{source.name}: replaying the topic gives the table", sorted(replayed ^ table))
            report(f"{source.name}: each change is delivered once", [change for change, count in Counter(changes).items() if count > 1])
            # A snapshot that is newer than its position would repeat a version under another operation.
            versions = Counter((row, version) for operation, row, version in changes if operation != "d")
            report(f"{source.name}: the stream repeats no row of the snapshot", [row for row, count in versions.items() if count > 1])
            values = self.values(source, "items")
            snapshot_end = max(value["ts_ms"] for value in values if value["op"] == "r")
            # MariaDB rounds commit times down to seconds.
            overlaps = any(value["op"] != "r" and value["source"]["ts_ms"] + 1000 < snapshot_end for value in values)
            report(f"{source.name}: the load wrote during the snapshot", [] if overlaps else ["no change precedes its end"])
