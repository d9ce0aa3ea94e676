#!/usr/bin/python3
"""Every client logs in in every way that it has, on nodes of their own: it writes and reads back what only this user may, and a wrong secret is refused.
kcat and kafka-python are driven here; the others are programs that do all of their ways in one start, each way a line of JSON in their input:
    {"way": "SCRAM-SHA-256", "check": "kafkajs SCRAM-SHA-256", "bootstrap": …, "protocol": …, "mechanism": …, "user": …, "password": …, "topic": …, "partition": 3, "ca": …, "wrong": {the same with a wrong secret}}
Whose certificate is refused sees the connection end, since .NET sends no alert on Linux: `hears` is `nothing` there, and clients try again.
"""
import json, os, subprocess, tempfile, threading, time

from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, TopicPartition
from kafka.admin import ACL, ACLOperation, ACLPermissionType, ACLResourcePatternType, NewTopic, ResourcePattern, ResourceType
from kafka.errors import KafkaError
from kafka.oauth.abstract import AbstractTokenProvider

from checks import DEADLINE_SECONDS, RECORDS, await_condition, check, equal, expect
from kafka_release import KafkaRelease
from secured import AUDIENCE, ISSUER, LIBRDKAFKA, PASSWORD, PLAIN_MODULE, Issuer, Nodes, Tokens, built, java, librdkafka

IS_SHORT = RECORDS < 1000
COUNT = 20
ALL = ["TLS", "mTLS", "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"]
HERE = os.path.dirname(os.path.realpath(__file__))
# Each client and each way at least once, and what differs most between the clients.
SHORT = {"kcat": ["mTLS", "OAUTHBEARER"], "kafka-python": ["PLAIN", "SCRAM-SHA-256"], "kafkajs": ["TLS", "SCRAM-SHA-512"],
         "confluent-dotnet": ["SCRAM-SHA-256", "OAUTHBEARER"], "actorbroker": ALL, "java": ["mTLS", "SCRAM-SHA-512", "OAUTHBEARER"]}
CLIENTS = list(SHORT)
PLACES = {"TLS": 0, "mTLS": 300}  # of their listeners; logins are at 400, and at 500 those of tokens that nobody signed


def listeners():
    names = {"TLS": ("SSL", 0), "MTLS": ("SSL", 300), "LOGIN": ("SASL_SSL", 400), "OPEN": ("SASL_PLAINTEXT", 500)}
    return {"listeners": ",".join("%s://127.0.0.1:{port+%d}" % (name, offset) for name, (_, offset) in names.items()),
            "listener.security.protocol.map": ",".join("%s:%s" % (name, protocol) for name, (protocol, _) in names.items()),
            "listener.name.mtls.ssl.client.auth": "required", "listener.name.mtls.ssl.principal.mapping.rules": "RULE:^CN=([^,]+).*$/$1/"}


def settings(tokens):
    return {**listeners(), "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
            "listener.name.login.plain.sasl.jaas.config": '%s required user_plain="%s";' % (PLAIN_MODULE, PASSWORD),
            "listener.name.login.sasl.oauthbearer.jwks.endpoint.url": "file://" + tokens.public, "listener.name.login.sasl.oauthbearer.expected.issuer": ISSUER,
            "listener.name.login.sasl.oauthbearer.expected.audience": AUDIENCE,
            "listener.name.open.sasl.enabled.mechanisms": "OAUTHBEARER", "listener.open.sasl.oauthbearer.allow-unsecured-tokens": "true",
            "delegation.token.secret.key": "a secret of all nodes"}


def ways(nodes, tokens, stranger):
    """-> {name: way}. The user has the way's name in lower case."""
    def way(name):
        w = {"way": name, "bootstrap": nodes.addresses(PLACES.get(name, 400)), "protocol": "SSL" if name in PLACES else "SASL_SSL", "topic": "logins-" + name, "ca": nodes.issuer.certificate}
        if name == "mTLS":
            certificate_of(w, nodes.issuer, "mtls")
            w["wrong"] = {**certificate_of(dict(w), stranger, "stranger"), "hears": "nothing"}
        elif name != "TLS":
            w.update(mechanism=name, user=name.lower(), password=PASSWORD, tokens=tokens.url)
            w["wrong"] = {**w, "user": "stranger"} if name == "OAUTHBEARER" else {**w, "password": "guessed"}
        return w
    return {name: way(name) for name in ALL}


def certificate_of(way, issuer, name):
    store = issuer.issue(name)
    way.update(store=store, certificate=store[:-4] + ".crt", key=store[:-4] + ".key")
    return way


def allow(user, operation, kind, name):
    return ACL("User:" + user, "*", operation, ACLPermissionType.ALLOW, ResourcePattern(kind, name, ACLResourcePatternType.LITERAL))


def prepare(admin, replication):
    """A topic for each way, which only its user may use, and a partition in it for each client."""
    admin.create_topics([NewTopic("logins-" + way, len(CLIENTS), replication) for way in ALL])
    users = {way: "ANONYMOUS" if way == "TLS" else way.lower() for way in ALL}
    rules = [allow(user, operation, ResourceType.TOPIC, "logins-" + way) for way, user in users.items() for operation in (ACLOperation.READ, ACLOperation.WRITE)]
    result = admin.create_acls(rules + [allow("*", ACLOperation.READ, ResourceType.GROUP, "*")])
    equal(len(result["succeeded"]), len(rules) + 1, "ACLs made")


def values(way):
    return ["%s %d" % (way["check"], i) for i in range(COUNT)]


class TokenProvider(AbstractTokenProvider):
    def __init__(self, tokens, user):
        super().__init__()
        self.tokens, self.user = tokens, user

    def token(self):
        return self.tokens.make(self.user)


def python_settings(way, tokens):
    chosen = dict(bootstrap_servers=way["bootstrap"], security_protocol=way["protocol"], ssl_cafile=way["ca"], api_version=(2, 6))
    if "certificate" in way:
        chosen.update(ssl_certfile=way["certificate"], ssl_keyfile=way["key"])
    if way.get("mechanism") == "OAUTHBEARER":
        chosen.update(sasl_mechanism="OAUTHBEARER", sasl_oauth_token_provider=TokenProvider(tokens, way["user"]))
    elif "mechanism" in way:
        chosen.update(sasl_mechanism=way["mechanism"], sasl_plain_username=way["user"], sasl_plain_password=way["password"])
    return chosen


def kafka_python(way, tokens):
    producer = KafkaProducer(**python_settings(way, tokens))
    for value in values(way):
        producer.send(way["topic"], value.encode(), partition=way["partition"])
    producer.flush(DEADLINE_SECONDS)
    producer.close()
    reader = KafkaConsumer(auto_offset_reset="earliest", consumer_timeout_ms=DEADLINE_SECONDS * 1000, **python_settings(way, tokens))
    reader.assign([TopicPartition(way["topic"], way["partition"])])
    equal([next(reader).value.decode() for _ in range(COUNT)], values(way), "records")
    reader.close()
    if "wrong" in way and way.get("mechanism") != "OAUTHBEARER":  # where this client waits in vain for another answer after it was refused
        refused = KafkaProducer(**python_settings(way["wrong"], tokens), max_block_ms=1000)
        try:
            refused.send(way["topic"], b"by a stranger", partition=way["partition"])
        except KafkaError:
            return
        finally:
            refused.close(0)
        raise AssertionError("a wrong secret was taken")


def kcat(way, nodes):
    """Writes its token itself, without a signature, which one listener takes."""
    def command(way, *more):
        settings = librdkafka(way)
        if way.get("mechanism") == "OAUTHBEARER":
            settings = {name: value for name, value in settings.items() if not name.startswith("sasl.oauthbearer")}
            settings.update({"enable.sasl.oauthbearer.unsecure.jwt": "true", "sasl.oauthbearer.config": "principal=" + way["user"]})
            if way["user"] != "stranger":
                settings.update({"bootstrap.servers": nodes.addresses(500), "security.protocol": "sasl_plaintext"})
        return ["kcat", *more, *(word for item in settings.items() for word in ("-X", "%s=%s" % item))]
    place, env = ["-t", way["topic"], "-p", str(way["partition"])], dict(os.environ, LD_PRELOAD=LIBRDKAFKA)
    subprocess.run(command(way, "-P", *place), input="\n".join(values(way)) + "\n", text=True, check=True, timeout=DEADLINE_SECONDS, env=env)
    read = subprocess.run(command(way, "-C", "-q", "-o", "beginning", "-c", str(COUNT), *place), stdout=subprocess.PIPE, text=True, check=True, timeout=DEADLINE_SECONDS, env=env)
    equal(read.stdout.splitlines(), values(way), "records")
    if "wrong" in way:
        refused = subprocess.Popen(command(way["wrong"], "-L", "-m", "2" if "hears" in way["wrong"] else str(DEADLINE_SECONDS)), stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, env=env)
        said = next((line for line in refused.stderr if "authentication" in line.lower() or "Failed to acquire metadata" in line), "")
        refused.kill()
        refused.communicate()
        expect(said, "a wrong secret was not refused")


def program(name):
    """The command of a client that is a program of its own; None when it is not here."""
    kafka = KafkaRelease.selected()
    if name == "java":
        return [*kafka.java(), "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=" + TOKENS.url,
                os.path.join(HERE, "JavaLogins.java")] if kafka.exists else None
    return {"kafkajs": ["node", os.path.join(HERE, "kafkajs_logins.js")], "confluent-dotnet": ["dotnet", built("ConfluentDotnet"), "logins"],
            "actorbroker": ["dotnet", built("ActorBrokerClient"), "logins"]}[name]


def run(name, mine, nodes, tokens):
    if name in ("kcat", "kafka-python"):
        for way in mine:
            check(way["check"], *((kcat, way, nodes) if name == "kcat" else (kafka_python, way, tokens)))
        return
    command = program(name)
    if not command:
        return
    lines = "".join(json.dumps({**way, "values": values(way), "librdkafka": librdkafka(way), "java": java(way),
                                **({"wrong": {**way["wrong"], "librdkafka": librdkafka(way["wrong"]), "java": java(way["wrong"])}} if "wrong" in way else {})}) + "\n" for way in mine)
    done = subprocess.run(command, input=lines, stdout=subprocess.PIPE, text=True, timeout=600)
    print(done.stdout, end="", flush=True)
    if done.returncode or done.stdout.count("\n") < len(mine):
        check(name + " runs to its end", lambda: expect(False, "exit code %d" % done.returncode))


def main():
    global TOKENS
    with tempfile.TemporaryDirectory(prefix="interop-tokens.") as folder:
        TOKENS = tokens = Tokens(folder)
        count = 1 if IS_SHORT else 3
        users = [way.lower() for way in ALL if way.startswith("SCRAM")]
        with Nodes(count, settings(tokens), ["admin", *users]) as nodes:
            known = ways(nodes, tokens, Issuer(nodes.dir, "another"))
            admin = {**known["SCRAM-SHA-512"], "user": "admin"}
            connected = []
            def connect():
                try:
                    connected.append(KafkaAdminClient(**python_settings(admin, tokens)))
                except (KafkaError, ValueError):
                    time.sleep(0.1)
            await_condition(lambda: connected, "somebody who lets the administrator in", connect, 120)
            prepare(connected[0], count)
            threads = []
            for place, name in enumerate(CLIENTS):
                mine = [{**known[way], "partition": place, "check": "%s %s" % (name, way)} for way in (SHORT[name] if IS_SHORT else ALL)]
                threads.append(threading.Thread(target=run, args=(name, mine, nodes, tokens)))
            for thread in threads:
                thread.start()
                if not IS_SHORT:
                    thread.join()
            for thread in threads:
                thread.join()


main()
