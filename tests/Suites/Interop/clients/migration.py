#!/usr/bin/python3
"""Goes from plain text to TLS, logins and ACLs on a cluster that runs, as docs/guides/migrating-to-tls.md says it, while clients write and read."""
import os, re, subprocess

from checks import await_condition, check, expect
from load import Load
from secured import PASSWORD, PROGRAM, ROOT, Issuer, Nodes, java, librdkafka, properties

OLD, NEW = "OLD://127.0.0.1:{port}", "NEW://127.0.0.1:{port+300}"
PROTOCOLS = "OLD:PLAINTEXT,NEW:SASL_SSL"
TOPIC = "orders"


class Cluster(Nodes):
    """Three nodes as they were before anybody thought of security."""

    def __init__(self):
        super().__init__(3, {})
        self.settings = {"listeners": OLD, "listener.security.protocol.map": PROTOCOLS}
        self.asked = ["--bootstrap-server", self.addresses()]

    def restart_with(self, settings):
        """Gives each node new settings, and restarts one after the other."""
        for node in range(1, self.nodes + 1):
            path = os.path.join(self.dir, "%d.settings" % node)
            kept = [line for line in open(path) if line.split("=")[0] not in settings]
            def place(value):
                return re.sub(r"\{port(\+\d+)?\}", lambda found: str(self.port + node - 1 + int(found[1] or 0)), value).replace("{id}", str(node))
            with open(path, "w") as file:
                file.writelines(kept + ["%s=%s\n" % (name, place(value)) for name, value in settings.items()])
        node = "%s/deploy/local-cluster %%s --dir %s --node {}" % (ROOT, self.dir)
        done = subprocess.run([ROOT + "/deploy/rolling-restart", *self.asked, "--restart", node % "kill" + " --signal TERM; " + node % "restart" + " >/dev/null"],
                              env=dict(os.environ, ACTORBROKER=PROGRAM), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        expect(done.returncode == 0, "the restarts: " + done.stdout[-600:])


def migrate():
    with Cluster() as cluster:
        plain = {"bootstrap.servers": cluster.addresses()}
        way = {"bootstrap": cluster.addresses(300), "protocol": "SASL_SSL", "mechanism": "SCRAM-SHA-512", "user": "shop", "password": PASSWORD, "ca": cluster.issuer.certificate}
        await_condition(lambda: cluster.create(TOPIC, cluster.asked), "three nodes that make a topic", seconds=120)
        authority = Issuer(cluster.dir, "nodes")
        peers = {"cluster.tls.keystore.location": authority.issue("peer"), "cluster.tls.truststore.location": authority.certificate}
        with Load(plain, TOPIC) as old:
            cluster.restart_with({"listeners": OLD + "," + NEW, "ssl.keystore.location": cluster.store, "cluster.tls.mode": "accept", **peers})
            for user in ("admin", "shop"):
                cluster.command("users", "--add", "--user", user, *cluster.asked, text=PASSWORD + "\n")
            old.advance()
        expect(cluster.create(TOPIC + "-new", cluster.asked), "a second topic could not be made")
        with Load(librdkafka(way), TOPIC + "-new") as new:
            cluster.restart_with({"authorizer.type": "standard", "authorizer.super-users": "User:admin", "authorizer.allow-everyone-if-no-acl-found": "true", "cluster.tls.mode": "prefer"})
            cluster.asked = ["--bootstrap-server", cluster.addresses(300), "--command-config", properties(cluster.dir + "/admin.properties", java({**way, "user": "admin"}))]
            cluster.command("acls", "--add", "--allow-principal", "User:shop", "--producer", "--consumer", "--group", TOPIC, "--topic", TOPIC, "--resource-pattern-type", "prefixed", *cluster.asked)
            new.advance()
            cluster.restart_with({"listeners": NEW, "authorizer.allow-everyone-if-no-acl-found": "false", "cluster.tls.mode": "required"})
            new.advance()
        return "%d records in plain text, %d over TLS, nine restarts" % (old.acknowledged, new.acknowledged)


check("from plain text to TLS, node by node", migrate)
