"""A node that runs Connect, SQL and the schema registry is isolated or paused, while the others continue without it."""
import json
import sqlite3
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from http.client import HTTPConnection, HTTPException
from typing import Any

import records
from cluster import NODES, Cluster, led_by, peers_of
from protocol import Broker, Partition
from trial import Scenario, Trial
from waiting import TIMEOUT_SECONDS, NotYet, expect, observe, require, retry

# An isolated node fails a request only at these timeouts.
SETTINGS = {"connect.request-timeout": "4s", "sql.request-timeout": "4s", "registry.request-timeout": "4s"}
OBSERVATION_SECONDS = 3
STRINGS = "org.apache.kafka.connect.storage.StringConverter"
PRICE_SCHEMA = {"type": "struct", "fields": [{"field": "cents", "type": "int64"}]}


def call(cluster: Cluster, node: int, method: str, path: str, body: object = None) -> Any:
    """Returns the JSON of a successful response, and raises NotYet otherwise."""
    with closing(HTTPConnection(*cluster.http_address(node), timeout=TIMEOUT_SECONDS)) as connection:
        try:
            headers = {"Content-Type": "application/json", "Accept": "application/json"}
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            text = response.read().decode()
        except (OSError, HTTPException) as error:
            raise NotYet(f"{method} {path} on node {node} failed: {error}") from None
    require(response.status < 300, f"{method} {path} on node {node} returned {response.status}: {text}")
    return json.loads(text or "null")


def run_sql(cluster: Cluster, node: int, text: str, route: str = "ksql") -> Any:
    return call(cluster, node, "POST", f"/sql/{route}", {"ksql": text, "streamsProperties": {"auto.offset.reset": "earliest"}})


def pull_total(cluster: Cluster, node: int) -> int:
    result = run_sql(cluster, node, "SELECT total FROM totals WHERE item = 'tea';", "query")
    totals = [entry["row"]["columns"][0] for entry in result if entry.get("row")]
    require(totals, f"node {node} returned no total: {result}")
    return int(totals[0])


def produce(cluster: Cluster, partition: Partition, value: object) -> None:
    record = records.Record(b"tea", None if value is None else json.dumps(value).encode())
    cluster.call_leader(Broker.produce, partition, records.encode([record], int(time.time() * 1000)))


def task_node(cluster: Cluster, via: int, connector: str) -> int:
    status = call(cluster, via, "GET", f"/connect/connectors/{connector}/tasks/0/status")
    require(status["state"] == "RUNNING", f"the task is {status}")
    return int(status["worker_id"].removeprefix("node-"))


def isolated_leader(trial: Trial) -> None:
    """The node leads every topic and owns a table's only partition. Its old state would make each request succeed."""
    cluster = trial.cluster
    (sales,) = cluster.create_topic("sales", [led_by(1)])
    stream = "CREATE STREAM IF NOT EXISTS {} (item STRING KEY, n INT) WITH (kafka_topic='sales', value_format='JSON');"

    def configure(node: int, file: str) -> None:
        settings = {"connector.class": "FileStreamSink", "topics": "sales", "file": file, "key.converter": STRINGS,
                    "value.converter": STRINGS}
        call(cluster, node, "PUT", "/connect/connectors/archive/config", settings)

    def register(node: int, subject: str) -> None:
        call(cluster, node, "POST", f"/registry/subjects/{subject}/versions", {"schema": '"long"'})

    def find_owner() -> int:
        (query,) = run_sql(cluster, 1, "SHOW QUERIES EXTENDED;")[0]["queryDescriptions"]
        require(len(query["ksqlHostQueryStatus"]) == 1, f"the query runs on {query['ksqlHostQueryStatus']}")
        return int(next(iter(query["ksqlHostQueryStatus"])).removeprefix("node-").partition(":")[0])

    retry(configure, 1, "old.txt")
    retry(register, 1, "old")
    retry(run_sql, cluster, 1, stream.format("sales"))
    retry(run_sql, cluster, 1, "CREATE TABLE IF NOT EXISTS totals AS SELECT item, SUM(n) AS total FROM sales GROUP BY item;")
    produce(cluster, sales, {"n": 1})
    for member in NODES:
        retry(pull_total, cluster, member)
        retry(call, cluster, member, "GET", "/registry/subjects")

    node = retry(find_owner)
    peer = peers_of(node)[0]
    cluster.lead_everything(node)
    retry(pull_total, cluster, node)
    trial.note(f"node {node} is isolated")
    cluster.isolate(node)
    retry(configure, peer, "new.txt")
    retry(call, cluster, peer, "PUT", "/connect/connectors/archive/pause")
    retry(register, peer, "new")
    retry(run_sql, cluster, peer, stream.format("refunds"))
    produce(cluster, sales, {"n": 1})
    retry(lambda: require(pull_total(cluster, peer) >= 2, "the majority's total is not updated"))

    requests = {
        "a connector's old settings": partial(configure, node, "old.txt"),
        "resume": partial(call, cluster, node, "PUT", "/connect/connectors/archive/resume"),
        "a connector's settings": partial(call, cluster, node, "GET", "/connect/connectors/archive/config"),
        "the subjects": partial(call, cluster, node, "GET", "/registry/subjects"),
        "DROP STREAM": partial(run_sql, cluster, node, "DROP STREAM IF EXISTS refunds;"),
        "a pull query": partial(pull_total, cluster, node),
    }
    with ThreadPoolExecutor(len(requests)) as pool:
        errors = {name: pool.submit(request).exception for name, request in requests.items()}
        served = [name for name, error in errors.items() if not isinstance(error(), NotYet)]
    expect(not served, f"the isolated node served {', '.join(served)}")

    cluster.reconnect(node)
    retry(lambda: require(pull_total(cluster, node) >= 2, "the total is not updated"))
    expect("new" in retry(call, cluster, node, "GET", "/registry/subjects"), "a subject is missing")


def paused_sink(trial: Trial, deletes: bool) -> None:
    """A JDBC sink holds an old price when its node pauses. It resumes after its successor has written, and is still cut off."""
    cluster = trial.cluster
    (prices,) = cluster.create_topic("prices", [led_by(1)])
    path = cluster.directory / "files" / "shop.db"
    path.parent.mkdir(exist_ok=True)
    with closing(sqlite3.connect(path, timeout=TIMEOUT_SECONDS, isolation_level=None)) as database:
        def publish(cents: int | None) -> None:
            produce(cluster, prices, cents and {"schema": PRICE_SCHEMA, "payload": {"cents": cents}})

        def stored() -> int | None:
            cents: int | None = database.execute("SELECT max(cents) FROM prices").fetchone()[0]
            return cents

        database.execute("CREATE TABLE prices (item TEXT PRIMARY KEY, cents INTEGER)")
        retry(call, cluster, 1, "PUT", "/connect/connectors/shop/config", {
            "connector.class": "JdbcSinkConnector", "topics": "prices", "connection.url": f"jdbc:sqlite:{path}?busy_timeout=120000",
            "insert.mode": "upsert", "delete.enabled": "true", "pk.mode": "record_key", "pk.fields": "item",
            "key.converter": STRINGS, "value.converter": "org.apache.kafka.connect.json.JsonConverter"})
        publish(100)
        retry(lambda: require(stored() == 100, "the first price is not written"))
        node = retry(task_node, cluster, 1, "shop")

        # The lock holds the task inside its write.
        database.execute("BEGIN IMMEDIATE")
        publish(200)
        observe(lambda: expect(stored() == 100, "the task wrote despite the lock"), 1)
        trial.note(f"node {node} is paused")
        cluster.pause(node)
        cluster.isolate(node)
        database.execute("ROLLBACK")
        newest = None if deletes else 300
        publish(newest)
        retry(lambda: require(stored() == newest, "the successor does not write the newest price"))

        def verify() -> None:
            expect(stored() == newest, f"the paused task overwrote the price {newest} with {stored()}")

        cluster.resume(node)
        observe(verify, OBSERVATION_SECONDS)
        cluster.reconnect(node)
        verify()

        # After a crash and after a graceful stop, the task continues elsewhere too.
        for cents, end in ((400, cluster.kill), (500, cluster.stop))[:0 if trial.is_short else 2]:
            node = retry(task_node, cluster, 1, "shop")
            end(node)
            publish(cents)
            retry(lambda cents=cents, node=node: require(stored() == cents, f"the task does not move from node {node}"))
            cluster.start(node)
            cluster.wait_in_sync()


SCENARIOS = [
    Scenario("services-isolated", isolated_leader, SETTINGS, in_short_run=True),
    Scenario("services-paused-sink", partial(paused_sink, deletes=False), in_short_run=True),
    Scenario("services-paused-delete", partial(paused_sink, deletes=True)),
]
