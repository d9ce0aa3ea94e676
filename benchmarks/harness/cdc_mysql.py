"""The MySQL server and the load of benchmarks/services/connect-cdc."""
import contextlib
import getpass
import os
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

MYSQLD = Path(os.environ.get("CONNECTOR_SERVERS", "/var/tmp/actorbroker-servers")) / "mysql-server/bin/mysqld"
TABLE = """CREATE DATABASE shop; CREATE TABLE shop.orders (id BIGINT PRIMARY KEY, customer INT NOT NULL, reference CHAR(32),
    status VARCHAR(12), total DECIMAL(12,2), placed TIMESTAMP(3), note TEXT);"""


def insert(first: int, count: int) -> str:
    return "INSERT INTO shop.orders VALUES " + ",".join(
        f"({n}, {n % 9973}, '{n * 0x9E3779B97F4A7C15:032x}', 'new', {n * 0.37:.2f}, FROM_UNIXTIME({1.7e9 + n / 8}), "
        f"'Deliver order {n} to the side entrance')" for n in range(first, first + count)) + ";"


@dataclass
class MySqlOrders:
    port: int
    half: int
    transaction_rows: int

    def sql(self, script: str) -> str:
        return subprocess.check_output(["mariadb", "--no-defaults", "-h127.0.0.1", f"-P{self.port}", "-uroot", "-NB"],
                                       input=script, text=True, stderr=subprocess.PIPE)

    @contextlib.contextmanager
    def serve(self) -> Iterator[None]:
        with tempfile.TemporaryDirectory(prefix="connect-cdc-") as folder:
            log = Path(folder, "log.err")
            common = [str(MYSQLD), "--no-defaults", f"--user={getpass.getuser()}", f"--datadir={folder}/data", f"--log-error={log}"]
            subprocess.run([*common, "--initialize-insecure"], check=True)
            with subprocess.Popen([*common, "--bind-address=127.0.0.1", f"--port={self.port}", f"--socket={folder}/s", "--mysqlx=OFF",
                                   "--gtid-mode=ON", "--enforce-gtid-consistency=ON", "--sync-binlog=0",
                                   "--innodb-flush-log-at-trx-commit=0"]) as server:
                try:
                    while server.poll() is None and "ready for connections" not in log.read_text():
                        time.sleep(0.2)
                    self.sql(TABLE)
                    self.write_backlog(lambda _: None)
                    yield
                finally:
                    server.kill()

    def settings(self, name: str, phase: str, bootstrap: str) -> dict[str, str]:
        return {
            "connector.class": "io.debezium.connector.mysql.MySqlConnector", "database.hostname": "127.0.0.1",
            "database.port": str(self.port), "database.user": "root", "database.server.id": "5400", "topic.prefix": name,
            "schema.history.internal.kafka.topic": f"{name}-history", "schema.history.internal.kafka.bootstrap.servers": bootstrap,
            "snapshot.mode": "initial" if phase == "snapshot" else "no_data",
        }

    def write_backlog(self, run_until: Callable[[Callable[[], bool]], object]) -> None:
        """Fills half of the table, lets a connector store its position, and then writes the changes."""
        self.sql("TRUNCATE shop.orders;" + "".join(insert(n, min(1000, self.half + 1 - n)) for n in range(1, self.half + 1, 1000)))
        earlier = self.readers()
        run_until(lambda: bool(self.readers() - earlier))
        rows = self.transaction_rows
        changes = "".join(f"BEGIN; {insert(self.half + n, rows)} UPDATE shop.orders SET status = 'shipped' WHERE id BETWEEN {n} AND "
                          f"{n + rows - 1}; COMMIT;" for n in range(1, self.half + 1, rows))
        self.sql(f"DELIMITER //\n{changes}//")  # One request, without a round trip for each statement.

    def readers(self) -> set[str]:
        return set(self.sql("SELECT id FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'").split())
