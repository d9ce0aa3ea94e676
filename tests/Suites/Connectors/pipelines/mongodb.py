"""Copies a collection of a three-member replica set through exactly-once CDC and the MongoDB sink. The writes start before the snapshot.

Checks that the collections end equal, that changes were made during the snapshot, and that a read-committed consumer sees each document in
the snapshot once and each change once."""
import contextlib
import json
import random
import subprocess
import threading
from collections import Counter, defaultdict
from collections.abc import Callable
from functools import partial
from typing import Any

import mongo_wire
from fault_pipeline import Cluster, Pipeline, Report, restart
from fault_servers import TIMEOUT_SECONDS, Process, new_port, wait_for

DOCUMENTS = 1000
MARKER = -1
TOPIC = "mongo.shop.carts"
SINK = "com.mongodb.kafka.connect."


class Member(Process):
    def __init__(self, cluster: Cluster, name: str) -> None:
        self.port = new_port()
        command = [*mongo_wire.mongod_command(cluster.directory / name, self.port), "--setParameter", "enableTestCommands=1"]
        # Linux shares the CPU between sessions. Each node has one, so members without their own would starve on a busy machine.
        super().__init__(cluster.directory, name, command, start_new_session=True)

    def is_ready(self) -> bool:
        return bool(mongo_wire.run(self.port, "admin", {"ping": 1}))

    def is_primary(self) -> bool:
        return self.is_running and bool(mongo_wire.run(self.port, "admin", {"hello": 1})["isWritablePrimary"])


class MongoPipeline(Pipeline):
    tasks = 3

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        self.members = [Member(cluster, f"mongo{number}") for number in range(3)]
        self.servers = [*self.members]
        self.stopping = threading.Event()
        self.load = threading.Thread(target=self.write, daemon=True)
        self.markers = 0

    def primary(self) -> Member:
        member: Member = wait_for("a MongoDB primary", lambda: next(filter(Member.is_primary, self.members), None))
        return member

    def run(self, command: dict[str, Any]) -> dict[str, Any]:
        return mongo_wire.run(self.primary().port, "shop", command)

    def prepare(self) -> None:
        members = [{"_id": number, "host": f"127.0.0.1:{member.port}"} for number, member in enumerate(self.members)]
        settings = {"electionTimeoutMillis": 4000, "heartbeatIntervalMillis": 500}
        mongo_wire.run(self.members[0].port, "admin", {"replSetInitiate": {"_id": "rs", "members": members, "settings": settings}})
        self.run({"insert": "carts", "documents": [{"_id": key, "version": 0} for key in range(DOCUMENTS)]})
        # Each batch of the snapshot takes a second, so that the load overlaps with it.
        delay = {"failCommands": ["getMore"], "namespace": "shop.carts", "blockConnection": True, "blockTimeMS": 1000}
        for member in self.members:
            mongo_wire.run(member.port, "admin", {"configureFailPoint": "failCommand", "mode": "alwaysOn", "data": delay})
        self.load.start()

    def write(self) -> None:
        """Counts each document's updates in the document. A deleted key is never used again."""
        next_key = DOCUMENTS
        while not self.stopping.wait(10 / self.cluster.rate):
            next_key += 1
            with contextlib.suppress(OSError):
                updates = [{"q": {"_id": random.randrange(next_key)}, "u": {"$inc": {"version": 1}}} for _ in range(8)]
                self.run({"update": "carts", "updates": updates})
                self.run({"insert": "carts", "documents": [{"_id": next_key, "version": 0}]})
                if next_key % 2 == 0:
                    self.run({"delete": "carts", "deletes": [{"q": {"_id": random.randrange(next_key)}, "limit": 1}]})

    def connectors(self) -> dict[str, dict[str, str]]:
        uri = f"mongodb://{','.join(f'127.0.0.1:{member.port}' for member in self.members)}/?replicaSet=rs"
        return {
            "mongo-cdc": {
                "connector.class": "io.debezium.connector.mongodb.MongoDbConnector", "exactly.once.support": "required",
                "mongodb.connection.string": uri, "topic.prefix": "mongo", "collection.include.list": "shop.carts",
                "capture.mode": "change_streams", "max.batch.size": "100",
            },
            # A verification needs whole documents, which the other source leaves out so that the sink applies partial updates.
            "mongo-full": {
                "connector.class": "io.debezium.connector.mongodb.MongoDbConnector", "mongodb.connection.string": uri,
                "topic.prefix": "full", "collection.include.list": "shop.carts",
            },
            "mongo-sink": {
                "connector.class": SINK + "MongoSinkConnector", "connection.uri": uri, "database": "copy", "collection": "carts",
                "change.data.capture.handler": SINK + "sink.cdc.debezium.mongodb.ChangeStreamHandler", "topics": TOPIC,
            },
        }

    def wait_for_flow(self) -> None:
        self.markers += 1
        marker = {"_id": MARKER, "marker": self.markers}
        upsert = {"q": {"_id": MARKER}, "u": marker, "upsert": True}
        wait_for("a write to MongoDB", lambda: self.run({"update": "carts", "updates": [upsert]}))
        wait_for("the marker to reach the copy",
                 lambda: mongo_wire.run(self.primary().port, "copy", {"find": "carts", "filter": marker})["cursor"]["firstBatch"])

    def faults(self) -> dict[str, Callable[[], None]]:
        return {"migration": self.migrate, "promotion": self.kill_primary, "all MongoDB members": self.kill_all}

    def verifications(self) -> list[list[str]]:
        return [["mongo-full"]]

    def migrate(self) -> None:
        """Adds a field, changes its type, renames it and removes it, each in fewer documents."""
        changes: list[dict[str, Any]] = [
            {"$set": {"extra": 7}}, {"$set": {"extra": "seven"}}, {"$rename": {"extra": "other"}}, {"$unset": {"other": 1}}]
        for step, change in enumerate(changes):
            update = {"q": {"_id": {"$mod": [10 << step, 0]}}, "u": change | {"$inc": {"version": 1}}, "multi": True}
            wait_for("a write to MongoDB", partial(self.run, {"update": "carts", "updates": [update]}))

    def kill_primary(self) -> None:
        member = self.primary()
        member.kill()
        self.primary()
        restart(member)

    def kill_all(self) -> None:
        for member in self.members:
            member.kill()
        restart(*self.members)

    def stop_load(self) -> None:
        self.stopping.set()
        if self.load.is_alive():
            self.load.join(TIMEOUT_SECONDS)

    def read(self, database: str) -> set[str]:
        documents = mongo_wire.find_all(self.primary().port, database, "carts")
        return {json.dumps(document, sort_keys=True) for document in documents if document["_id"] != MARKER}

    def check(self, report: Report) -> None:
        documents = self.read("shop")
        with contextlib.suppress(TimeoutError):
            wait_for("equal collections", lambda: self.read("copy") == documents, interval=1)
        report(f"carts: {len(documents)} documents are equal", sorted(documents ^ self.read("copy")))
        output = subprocess.check_output(["kcat", "-Ceq", "-b", self.cluster.bootstrap, "-t", TOPIC, "-X", "isolation.level=read_committed",
                                          "-f", r"%k\t%s\n"], timeout=TIMEOUT_SECONDS)
        once: Counter[tuple[int, str]] = Counter()
        versions, times = defaultdict(list), defaultdict(list)
        for line in output.splitlines():
            key, change = (json.loads(part or "{}").get("payload") for part in line.split(b"\t"))
            if change and int(key["id"]) != MARKER:
                times[change["op"] == "r"].append(change["ts_ms"] if change["op"] == "r" else change["source"]["ts_ms"])
                if change["op"] == "u":
                    versions[int(key["id"])].append(json.loads(change["updateDescription"]["updatedFields"])["version"])
                else:
                    once[int(key["id"]), change["op"]] += 1
        overlap = sum(times[True][0] < time < times[True][-1] for time in times[False])
        report(f"carts: {overlap} changes were made during the snapshot", [] if overlap else ["none"])
        report(f"carts: {once.total()} reads, inserts and deletes are consumed once", [each for each, count in once.items() if count > 1])
        report(f"carts: {sum(map(len, versions.values()))} updates are consumed once and in order",
               [key for key, seen in versions.items() if seen != list(range(seen[0], seen[-1] + 1))])
