"""The HTTP services: REST, the schema registry, Connect, SQL, the console's API and the metrics."""
import importlib
import json
from pathlib import Path

import wire

from .target import METRICS, SHORT_LIVED, Target, require

failovers = importlib.import_module("failovers")  # The module is untyped.

KEYS, SUBJECTS = 20, 20
CONSOLE_ROUTES = ("overview", "topics", "groups", "flow", "clients", "balancing", "transactions", "inventory", "links", "mqtt/clients")


class ServiceLoads:
    def __init__(self, target: Target, files: Path) -> None:
        self._target, self._call, self._exported = target, target.call, files / "orders.txt"
        self._exported_bytes = 0
        self._total = 0
        for topic in ("trips", "orders"):
            wire.create_topic(target.cluster.bootstrap, topic, 2, 3, SHORT_LIVED)
        connectors = {"orders": {"connector.class": "Datagen", "kafka.topic": "orders", "quickstart": "shoe_orders", "max.interval": "200"},
                      "export": {"connector.class": "FileStreamSink", "topics": "orders", "file": str(self._exported)}}
        for name, settings in connectors.items():
            config = settings | {"key.converter": "StringConverter", "value.converter": "AvroConverter"}
            failovers.until(f"connector {name} exists", lambda name=name, config=config: self._call(
                "PUT", f"/connect/connectors/{name}/config", config))
        statements = ("CREATE STREAM IF NOT EXISTS rides (dock STRING, km INT) WITH (KAFKA_TOPIC='trips', VALUE_FORMAT='JSON');"
                      "CREATE TABLE IF NOT EXISTS totals AS SELECT dock, SUM(km) AS km FROM rides GROUP BY dock;")
        failovers.until("the SQL query exists", lambda: self._call("POST", "/sql/ksql", {"ksql": statements}))

    def use_rest(self) -> None:
        """Produces, reads the record back, and works the topic as a share group."""
        records = [{"value": {"dock": f"dock-{self._target.random.randrange(KEYS)}", "km": 1}} for _ in range(10)]
        first = self._call("POST", "/rest/topics/trips", {"records": records}, "application/vnd.kafka.json.v2+json")["offsets"][0]
        read = self._call("GET", f"/rest/topics/trips/partitions/{first['partition']}/records?offset={first['offset']}&format=json")
        require(read["records"][0]["value"] == records[0]["value"], "another record is at the acknowledged offset")
        if jobs := self._call("POST", "/rest/topics/trips/queues/workers/receive?format=json&timeout=2000&max_records=100")["records"]:
            self._call("POST", "/rest/topics/trips/queues/workers/acknowledge", {"receipts": [job["receipt"] for job in jobs]})

    def use_registry(self) -> None:
        subject = f"subject{self._target.random.randrange(SUBJECTS)}"
        schema = {"type": "record", "name": subject, "fields": [{"name": "id", "type": "long"}]}
        registered = self._call("POST", f"/registry/subjects/{subject}/versions", {"schema": json.dumps(schema)})
        require(json.loads(self._call("GET", f"/registry/schemas/ids/{registered['id']}")["schema"]) == schema, "the schema differs")

    def use_connect(self) -> None:
        """Checks that the pipeline moves, and restarts one of its tasks now and then."""
        before, self._exported_bytes = self._exported_bytes, self._exported.stat().st_size
        if self._target.random.random() < 0.2:
            self._call("POST", f"/connect/connectors/{self._target.random.choice(('orders', 'export'))}/tasks/0/restart")
        require(self._exported_bytes > before, "the sink has written nothing")

    def query_view(self) -> None:
        before, self._total = self._total, sum(row[1] for row in self._query("SELECT dock, km FROM totals;"))
        require(self._total > before, "the view has not advanced")

    def query_topic(self) -> None:
        require(self._query("SELECT dock, MEDIAN(km) FROM trips GROUP BY dock;"), "the ad-hoc query has no rows")

    def observe(self) -> None:
        self._call("GET", f"/api/v1/{self._target.random.choice(CONSOLE_ROUTES)}")
        require(self._target.send("GET", f"http://127.0.0.1:{self._target.port(METRICS)}/metrics"), "the node has no metrics")

    def _query(self, statement: str) -> list[list[int]]:
        elements = self._call("POST", "/sql/query", {"ksql": statement})
        require("errorMessage" not in elements[-1], str(elements[-1]))
        return [element["row"]["columns"] for element in elements if "row" in element]
