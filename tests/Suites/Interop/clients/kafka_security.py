#!/usr/bin/python3
"""Kafka's own tools for users, ACLs, quotas and delegation tokens on nodes of their own, each as an administrator would use it: what they set is tried out by the user whom it is about."""
import os, re, subprocess

from checks import await_condition, check, expect
from secured import PASSWORD, Nodes, java, properties

TOOL = os.path.join(os.environ["INTEROP_KAFKA"], "tool")
SETTINGS = {"listeners": "SASL_SSL://127.0.0.1:{port}", "sasl.enabled.mechanisms": "SCRAM-SHA-512", "delegation.token.secret.key": "a secret of all nodes"}


class Tools:
    """The tools with a file of properties for each user."""

    def __init__(self, nodes):
        self.folder = nodes.dir
        self.way = {"bootstrap": nodes.addresses(), "protocol": "SASL_SSL", "mechanism": "SCRAM-SHA-512", "user": "admin", "password": PASSWORD, "ca": nodes.issuer.certificate}

    def access(self, user, password=PASSWORD, more=""):
        settings = java({**self.way, "user": user, "password": password})
        settings["sasl.jaas.config"] = settings["sasl.jaas.config"].replace(";", more + ";")
        return properties(os.path.join(self.folder, user + ".properties"), settings)

    def run(self, name, *arguments, by, code=0, text=None):
        command = [TOOL, name, "--bootstrap-server", self.way["bootstrap"], "--command-config", by, *arguments]
        done = subprocess.run(command, input=text or "", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=180)
        expect(code is None or done.returncode == code, "%s %s: exit %d: %s" % (name, " ".join(arguments), done.returncode, done.stdout[-600:]))
        return done.stdout

    def has(self, pattern, name, *arguments, by, code=0):
        output = self.run(name, *arguments, by=by, code=code)
        found = re.search(pattern, output, re.M)
        expect(found, "%s %s: no /%s/ in: %s" % (name, " ".join(arguments), pattern, output[-600:]))
        return found

    def write(self, topic, value, by):
        return self.run("console-producer", "--topic", topic, "--command-property", "max.block.ms=20000", by=by, text=value + "\n", code=None)

    def read(self, topic, by):
        return self.run("console-consumer", "--topic", topic, "--from-beginning", "--max-messages", "1", "--timeout-ms", "30000", by=by, code=None)


def users(tools):
    """A user is made, logs in, gets another password, and goes."""
    admin, entity = tools.access("admin"), ["--entity-type", "users", "--entity-name", "anton"]
    tools.has("Completed updating config for user anton", "configs", "--alter", *entity, "--add-config", "SCRAM-SHA-512=[iterations=8192,password=first one]", by=admin)
    tools.has("'anton' are SCRAM-SHA-512=iterations=8192", "configs", "--describe", "--entity-type", "users", by=admin)
    tools.run("topics", "--list", by=tools.access("anton", "first one"))
    tools.run("configs", "--alter", *entity, "--add-config", "SCRAM-SHA-512=[password=second one]", by=admin)
    tools.has("SaslAuthenticationException", "topics", "--list", by=tools.access("anton", "first one"), code=1)
    tools.run("topics", "--list", by=tools.access("anton", "second one"))
    tools.run("configs", "--alter", *entity, "--delete-config", "SCRAM-SHA-512", by=admin)
    tools.has("SaslAuthenticationException", "topics", "--list", by=tools.access("anton", "second one"), code=1)


def acls(tools):
    """What one may is allowed, shown, and forbidden again."""
    admin, berta, topic = tools.access("admin"), tools.access("berta"), "tools-acls"
    tools.run("topics", "--create", "--topic", topic, "--partitions", "1", by=admin)
    expect("AuthorizationException" in (said := tools.write(topic, "not yet", berta)), "written without a right: " + said[-300:])
    tools.has("User:berta.*WRITE.*ALLOW", "acls", "--add", "--allow-principal", "User:berta", "--producer", "--topic", "tools-", "--resource-pattern-type", "prefixed", by=admin)
    tools.run("acls", "--add", "--allow-principal", "User:berta", "--consumer", "--topic", topic, "--group", "*", by=admin)
    tools.write(topic, "allowed", berta)
    expect("allowed" in (said := tools.read(topic, berta)), "not read: " + said[-300:])
    tools.has("principal=User:berta, host=\\*, operation=READ, permissionType=ALLOW", "acls", "--list", "--principal", "User:berta", by=admin)
    tools.has("patternType=PREFIXED", "acls", "--list", "--topic", topic, "--resource-pattern-type", "match", by=admin)
    tools.run("acls", "--add", "--deny-principal", "User:berta", "--operation", "Read", "--topic", topic, by=admin)
    expect("AuthorizationException" in (said := tools.read(topic, berta)), "read what is denied: " + said[-300:])
    tools.run("acls", "--remove", "--force", "--topic", topic, by=admin)
    tools.has("ClusterAuthorizationException", "acls", "--list", by=berta, code=None)


def quotas(tools):
    admin, user = tools.access("admin"), ["--entity-type", "users", "--entity-name", "berta"]
    for entity, quota, shown in ((user, "producer_byte_rate=1048576", "user-principal 'berta' are .*producer_byte_rate=1048576"),
                                 (user + ["--entity-type", "clients", "--entity-default"], "request_percentage=50", "request_percentage=50"),
                                 (["--entity-type", "ips", "--entity-name", "10.1.2.3"], "connection_creation_rate=10", "connection_creation_rate=10")):
        tools.run("configs", "--alter", *entity, "--add-config", quota, by=admin)
        tools.has(shown, "configs", "--describe", *entity, by=admin)
    tools.run("configs", "--alter", *user, "--delete-config", "producer_byte_rate", by=admin)
    expect("producer_byte_rate" not in tools.run("configs", "--describe", *user, by=admin), "a deleted quota is still there")


def delegation_tokens(tools):
    """A token logs in for the user who made it, until it is expired."""
    berta = tools.access("berta")
    found = tools.has(r"^(\S+)\s+(\S+==?)\s+User:berta\s", "delegation-tokens", "--create", "--max-life-time-period", "-1", by=berta)
    token = tools.access(found[1], found[2], ' tokenauth="true"')
    await_condition(lambda: "Exception" not in tools.run("topics", "--list", by=token, code=None), "a login with the token")
    tools.has(r"^%s\s.*User:berta\s" % re.escape(found[1]), "delegation-tokens", "--describe", "--owner-principal", "User:berta", by=berta)  # without an owner it asks for the tokens of nobody
    tools.run("delegation-tokens", "--renew", "--renew-time-period", "-1", "--hmac", found[2], by=berta)
    tools.run("delegation-tokens", "--expire", "--expiry-time-period", "-1", "--hmac", found[2], by=berta)
    await_condition(lambda: "SaslAuthenticationException" in tools.run("topics", "--list", by=token, code=None), "the end of the token")


with Nodes(3, SETTINGS, ["admin", "berta"]) as started:
    kafka = Tools(started)
    await_condition(lambda: "Exception" not in kafka.run("topics", "--list", by=kafka.access("admin"), code=None), "somebody who lets the administrator in", seconds=120)
    for action in users, acls, quotas, delegation_tokens:
        check(action.__name__.replace("_", " "), action, kafka)
