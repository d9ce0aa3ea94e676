#!/usr/bin/python3
"""Certificates, passwords and tokens are replaced while clients write and read, on nodes of their own. Sessions end after five seconds, so that every client logs in again on its open connections, and keeps on."""
import json, os, ssl, subprocess, tempfile, threading, time

from checks import RECORDS, await_condition, check, equal, expect
from load import Load
from secured import AUDIENCE, ISSUER, PASSWORD, PROGRAM, Nodes, Tokens, java, librdkafka, properties

SESSION_SECONDS = 5
TOKEN_SECONDS = 8
TOPICS = ["passwords", "new-passwords", "bearer-tokens", "first-delegation-token", "second-delegation-token"]


def settings(tokens):
    return {"listeners": "LOGIN://127.0.0.1:{port}", "listener.security.protocol.map": "LOGIN:SASL_SSL", "allow.everyone.if.no.acl.found": "true",
            "sasl.enabled.mechanisms": "SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER", "connections.max.reauth.ms": SESSION_SECONDS * 1000, "tls.reload-interval": "500ms",
            "sasl.oauthbearer.jwks.endpoint.url": "file://" + tokens.public, "sasl.oauthbearer.expected.issuer": ISSUER, "sasl.oauthbearer.expected.audience": AUDIENCE,
            "delegation.token.secret.key": "a secret of all nodes"}


class Commands:
    """Numbered records by `actorbroker produce`, read along by `actorbroker consume`: their client logs in with delegation tokens, which librdkafka cannot."""

    def __init__(self, nodes, access, topic):
        place = ["--topic", topic, "--partition", "0", "--bootstrap-server", nodes.addresses(), "--command-config", access]
        self.producer = subprocess.Popen([PROGRAM, "produce", "--timeout", "5", *place], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True)
        self.consumer = subprocess.Popen([PROGRAM, "consume", "--offset", "earliest", *place], stdout=subprocess.PIPE, text=True)
        self.sent, self.read, self.stopping = 0, [], threading.Event()
        self.threads = [threading.Thread(target=action, daemon=True) for action in (self._write, self._read)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        self.advance(1)
        return self

    def _write(self):
        while not self.stopping.wait(0.01):
            print(self.sent, file=self.producer.stdin, flush=True)
            self.sent += 1
        self.producer.stdin.close()

    def _read(self):
        self.read.extend(iter(lambda: int(self.consumer.stdout.readline() or -1), -1))

    def advance(self, seconds):
        """Waits until records are read that were written after so long."""
        time.sleep(seconds)
        wanted = self.sent
        await_condition(lambda: len(self.read) > wanted or self.producer.poll() or self.consumer.poll(), "further records", seconds=120)
        expect(self.producer.poll() is None and self.consumer.poll() is None, "a client ended")

    def __exit__(self, problem, *_):
        self.stopping.set()
        self.threads[0].join()
        if not problem:
            equal(self.producer.wait(120), 0, "the end of the producer")
            await_condition(lambda: len(self.read) >= self.sent, "all records", seconds=120)
            equal(self.read, list(range(self.sent)), "records")
        for process in (self.producer, self.consumer):
            process.kill()


def passwords(nodes, way, admin):
    """The password of one mechanism is changed, clients move to it, and then that of the other. Meanwhile the nodes get new certificates."""
    def certificates():
        return {ssl.get_server_certificate(address.split(":")) for address in way["bootstrap"].split(",")}
    def change(mechanism):
        nodes.command("users", "--change-password", "--user", way["user"], "--mechanism", mechanism, *admin, text="another one\n")
    with Load(librdkafka({**way, "mechanism": "SCRAM-SHA-256"}), "passwords") as old:
        before = certificates()
        nodes.certify()
        await_condition(lambda: not certificates() & before, "new certificates")
        change("SCRAM-SHA-512")
        with Load(librdkafka({**way, "password": "another one"}), "new-passwords") as new:
            old.advance(seconds=SESSION_SECONDS)
            new.advance(seconds=SESSION_SECONDS)
    change("SCRAM-SHA-256")
    return "%d records meanwhile" % (old.acknowledged + new.acknowledged)


def bearer_tokens(way, tokens):
    """Tokens of an issuer that expire again and again."""
    by_token = {name: value for name, value in librdkafka({**way, "mechanism": "OAUTHBEARER", "tokens": ""}).items() if not name.startswith("sasl.oauthbearer")}
    by_token["oauth_cb"] = lambda _: (tokens.make(way["user"], TOKEN_SECONDS), time.time() + TOKEN_SECONDS)
    with Load(by_token, "bearer-tokens") as load:
        given = tokens.given
        await_condition(lambda: tokens.given > given + 2, "further tokens")
        load.advance()
    return "%d records with %d tokens" % (load.acknowledged, tokens.given)


def delegation_tokens(nodes, way, admin):
    """A client takes over with the next token before the last one is ended."""
    def token():
        made, = json.loads(nodes.command("tokens", "--create", "--json", *admin))
        given = java({**way, "user": made["id"], "password": made["hmac"]})
        given["sasl.jaas.config"] = given["sasl.jaas.config"].replace(";", ' tokenauth="true";')
        return made["hmac"], properties(os.path.join(nodes.dir, made["id"] + ".properties"), given)
    (first, by_first), (_, by_second) = token(), token()
    with Commands(nodes, by_second, "second-delegation-token") as new:
        with Commands(nodes, by_first, "first-delegation-token") as old:
            nodes.command("tokens", "--renew", "--hmac", first, *admin)
            old.advance(SESSION_SECONDS)
        nodes.command("tokens", "--expire", "--hmac", first, *admin)
        new.advance(SESSION_SECONDS)
    return "%d records meanwhile" % (old.sent + new.sent)


def main():
    with tempfile.TemporaryDirectory(prefix="interop-tokens.") as folder:
        tokens = Tokens(folder)
        with Nodes(1 if RECORDS < 1000 else 3, settings(tokens), ["admin", "shop"]) as nodes:
            way = {"bootstrap": nodes.addresses(), "protocol": "SASL_SSL", "mechanism": "SCRAM-SHA-512", "user": "shop", "password": PASSWORD, "ca": nodes.issuer.certificate}
            admin = ["--bootstrap-server", nodes.addresses(), "--command-config", properties(os.path.join(nodes.dir, "admin.properties"), java({**way, "user": "admin"}))]
            for topic in TOPICS:
                await_condition(lambda: nodes.create(topic, admin), "a topic", seconds=120)
            check("certificates and passwords", passwords, nodes, way, admin)
            check("tokens that expire", bearer_tokens, way, tokens)
            check("delegation tokens", delegation_tokens, nodes, way, admin)


main()
