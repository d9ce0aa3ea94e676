"""A cluster's built-in defaults, and the visibility of every node's settings."""
import json
import re
import subprocess
import tarfile
import urllib.request

from akka_keys import try_text
from nodes import CONSOLE_PORT, EARLIER, PROGRAM, Cluster, eventually

PAUSE = "akka.cluster.failure-detector.acceptable-heartbeat-pause"
HEARTBEAT = "akka.cluster.failure-detector.heartbeat-interval"
FLUSH = "actorbroker.topics.defaults.flush.mode"


def ready(nodes):
    return [node.ready() for node in nodes]


def flush_mode(cluster, node=1):
    cluster.run("topics", "create", "orders")
    found = eventually(
        lambda: re.search(r"flush\.mode\s+(\S+)", cluster.run("configs", "describe", "-t", "orders", "--all", node=node).stdout), 20)
    return found[1]


def doctor(cluster):
    return cluster.run("doctor", "--watch-ms", "1").stdout


def offsets_replicas(cluster):
    cluster.output("produce", "orders", text="record\n")
    assert cluster.output("consume", "orders", "-g", "readers", "--from-beginning", "--max-messages", "1") == "record\n"
    return int(re.search(r"ReplicationFactor: (\d+)", cluster.output("topics", "describe", "__consumer_offsets"))[1])


def own_files_change_only_what_they_name():
    with Cluster(voters=3) as cluster:
        first = cluster.write("first.conf", f"actorbroker.topics.num-partitions = 4\n{PAUSE} = 4s\n")
        nodes = ready(cluster.start(first, cluster.write("second.conf", f"\n{PAUSE} = 5s\n")))
        assert flush_mode(cluster) == "group-commit"
        assert "PartitionCount: 4" in cluster.output("topics", "describe", "orders")
        assert offsets_replicas(cluster) == 3
        settings = cluster.settings(3)
        assert (settings[PAUSE]["value"], settings[PAUSE]["default"]) == ("5s", "1s") and settings[PAUSE]["place"].endswith("second.conf:2")
        assert (settings[HEARTBEAT]["value"], settings[FLUSH]["value"]) == ("200ms", "group-commit")
        assert "sync" not in doctor(cluster)

        # Without its marker, a node takes its cluster for an older one until it has read the metadata.
        nodes[1].restart().ready()
        assert "restarting the node's actors" not in nodes[1].log
        nodes[2].stop()
        subprocess.run(["rm", f"{nodes[2].data}/.actorbroker_cluster_defaults"], check=True)
        assert "restarting the node's actors" in nodes[2].restart().ready().log
        assert cluster.settings(3)[HEARTBEAT]["value"] == "200ms"


def small_clusters_replicate_what_they_can():
    for voters in (1, 2):
        with Cluster(voters) as cluster:
            ready(cluster.start())
            assert offsets_replicas(cluster) == voters
            assert flush_mode(cluster) == "group-commit"


def three_controllers_with_one_broker_serve_groups():
    with Cluster(voters=3) as cluster:
        ready([cluster.add(1), *(cluster.add(number, settings=["node.roles=controller"]) for number in (2, 3))])
        assert offsets_replicas(cluster) == 1


def a_cluster_of_1_0_0_keeps_its_behaviour():
    with Cluster(voters=3) as cluster:
        nodes = ready(cluster.start(cluster.write("own.conf", ""), program=EARLIER))
        assert flush_mode(cluster) == "os"
        nodes[0].restart().ready()
        mixed = cluster.run("configs", "show")
        assert mixed.returncode == 1 and "Node 1:" in mixed.stdout and "Node 2 did not respond" in mixed.stdout, mixed.stdout
        for node in nodes[1:]:
            node.restart().ready()
        joined = cluster.add(4, settings=["node.roles=broker"]).ready()
        for node in [*nodes, joined]:
            settings = cluster.settings(node.number)
            assert (flush_mode(cluster, node.number), settings[HEARTBEAT]["value"], settings[PAUSE]["value"]) == ("os", "1 s", "3 s")
            assert "does not sync" in node.complaints and 'include "cluster.conf"' in node.complaints
            assert ("restarting the node's actors" in node.log) == (node is joined)
        assert "does not sync" in doctor(cluster)
        assert "restarting the node's actors" not in joined.restart().ready().log

        # The advice works, although no cluster.conf is next to the file.
        cluster.write("own.conf", 'include "cluster.conf"\n')
        for node in nodes:
            assert "does not sync" not in node.restart().ready().complaints
        assert flush_mode(cluster) == "group-commit" and cluster.settings(2)[HEARTBEAT]["value"] == "200ms"
        assert "(nodes: 4)" in doctor(cluster)


def a_new_cluster_survives_an_attempt_to_roll_back():
    """It starts at the highest feature levels, which 1.0.0 does not have."""
    with Cluster(voters=3) as cluster:
        nodes = ready(cluster.start())
        cluster.output("produce", "orders", text="record\n")
        for node in nodes:
            assert node.restart(EARLIER).outcome() == "exits"
            assert "services.version is at level" in node.log, node.complaints
            node.restart(PROGRAM).ready()
        assert cluster.output("consume", "orders", "--from-beginning", "--max-messages", "1") == "record\n"
        assert flush_mode(cluster) == "group-commit"


def stock_keys_neither_hang_nor_go_unmentioned():
    for text, key, voters in [
        ("akka.actor { default-dispatcher.executor = channel-executor, internal-dispatcher.executor = channel-executor }", "executor", 1),
        ('akka.cluster.seed-nodes = ["akka.tcp://actorbroker@127.0.0.1:2552"]', "actorbroker.cluster.voters", 3),
        ("akka.cluster.min-nr-of-members = 5", "min-nr-of-members", 3),
        ("akka.cluster.gossip-interval = 1 sec", "node.conf:1:", 1),
        ('akka.remote.dot-netty.tcp.hostname = "127.0.0.5"', "actorbroker.cluster.listener", 1),
        (f"{PAUSE}s = 10s", f"did you mean {PAUSE}?", 1),
        ("akka.remote.dot-netty.tcp.enable-ssl = on", "enable-ssl", 1),
        ("akka.actor.provider = cluster", "akka.actor.provider", 0),
    ]:
        try_text(text, [key], voters, must_warn=True)


def every_node_shows_its_values_and_sources():
    secret = "never-shown"
    with Cluster(voters=3) as cluster:
        file = cluster.write("node.conf", f"""actorbroker.limits.max-connections = 700
            actorbroker.tiering.s3.secret-key = {secret}
            actorbroker.otlp.endpoint = "http://127.0.0.1:1/?key={secret}"
            akka.persistence.journal.sql.connection-string = "Password={secret}"
            akka.cluster.gossip-interval = 1h""")
        variables = {"ACTORBROKER__AKKA__CLUSTER__FAILURE_DETECTOR__ACCEPTABLE_HEARTBEAT_PAUSE": "7s"}
        nodes = ready([
            cluster.add(1), cluster.add(2, cluster.write("two.conf", f"{PAUSE} = 6s"), settings=["console.enabled=false"]),
            cluster.add(3, settings=["node.roles=controller", "akka.cluster.leader-actions-interval=150ms"], variables=variables),
            cluster.add(4, file, settings=["node.roles=broker"]), cluster.add(5, settings=["node.roles=worker"])])
        cluster.output("configs", "alter", "--broker", "4", "--add-config", "max.connections=500")

        def source(node, name):
            setting = cluster.settings(node, through=2)[name]
            return setting["value"], setting["source"], setting["place"]

        assert source(3, PAUSE) == ("7s", "variable", next(iter(variables)))
        assert source(3, "akka.cluster.leader-actions-interval") == ("150ms", "option", "--set")
        assert source(4, "akka.cluster.gossip-interval") == ("10000ms", "file", f"{file}:5")
        assert source(4, "actorbroker.limits.max-connections") == ("500", "dynamic", "for this node")
        assert source(4, "actorbroker.tiering.s3.secret-key") == (None, "file", f"{file}:2")
        assert source(5, PAUSE) == ("1s", "default", "of a cluster")
        assert source(1, "actorbroker.groups.offsets-topic.replication-factor") == ("3", "default", "of this cluster")
        assert source(1, "akka.actor.provider") == ("cluster", "fixed", "by the node")

        diff = cluster.output("configs", "diff")
        described = cluster.output("configs", "describe", "--broker", "2", "--all")
        assert re.search(rf"{PAUSE} +7s +1s", diff) and re.search(rf"{PAUSE} +file \S+two.conf:1 +6s", described), diff
        url = f"http://127.0.0.1:{cluster.port + CONSOLE_PORT}/api/v1/nodes"
        pages = [urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{url}/{node}/settings").read().decode()
            for node in (3, 4)]
        assert next(row for row in json.loads(pages[0]) if row["name"] == PAUSE)["value"] == "7s"
        cluster.output("bundle", "--output", "bundle.tar.gz", "--data-dir", nodes[3].data, "--config", file)
        with tarfile.open(cluster.directory / "bundle.tar.gz") as bundle:
            files = {member.name.rsplit("/", 1)[-1]: bundle.extractfile(member).read().decode() for member in bundle if member.isfile()}
        assert [report["node"] for report in json.loads(files["settings.json"]) if report["settings"]] == [1, 2, 3, 4, 5]
        outputs = {"diff": diff, "show": cluster.output("configs", "show", "--all"), "console": pages[1], **files}
        assert [name for name, text in outputs.items() if secret in text] == []


def a_node_that_waits_for_its_cluster_shows_its_settings():
    with Cluster(voters=3) as cluster:
        node = cluster.add(1, cluster.write("node.conf", f"{PAUSE} = 7s"))
        assert eventually(lambda: re.search(rf"{PAUSE} .* 7s", cluster.run("configs", "show", "--data-dir", node.data).stdout), 30)


def checks():
    return [(check.__name__, check) for check in (
        own_files_change_only_what_they_name, small_clusters_replicate_what_they_can, three_controllers_with_one_broker_serve_groups,
        a_cluster_of_1_0_0_keeps_its_behaviour, a_new_cluster_survives_an_attempt_to_roll_back, stock_keys_neither_hang_nor_go_unmentioned,
        every_node_shows_its_values_and_sources, a_node_that_waits_for_its_cluster_shows_its_settings)]
