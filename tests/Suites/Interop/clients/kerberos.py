#!/usr/bin/python3
"""Logins with Kerberos: a realm with Debian's KDC, nodes of their own, the clients that know GSSAPI, and strangers who speak the protocol by hand."""
import os, re, socket, struct, subprocess, sys, tempfile

from checks import await_condition, check, equal, expect
from kerberos_realm import PACKAGES, Realm
from secured import PROGRAM, Nodes, properties

TOOL = os.path.join(os.environ["INTEROP_KAFKA"], "tool")
COUNT = 20
HANDSHAKE, AUTHENTICATE, VERSIONS = 17, 36, 18
SASL_AUTHENTICATION_FAILED = 58
NO_PROTECTION = b"\1\0\0\0"


def reason_to_skip():
    installed = [subprocess.run(["dpkg-query", "-W", "-f", "${db:Status-Status}", p], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True).stdout == "installed" for p in PACKAGES]
    if all(installed):
        return None
    for command in ["update", "-qq"], ["install", "-y", "-qq", "--no-install-recommends", *PACKAGES]:
        try:
            subprocess.run(["apt-get", *command], env=dict(os.environ, DEBIAN_FRONTEND="noninteractive"), stdin=subprocess.DEVNULL, stdout=sys.stderr, stderr=sys.stderr, check=True)
        except (OSError, subprocess.CalledProcessError):
            return "these packages cannot be installed: " + " ".join(PACKAGES)
    return None


class KerberosNodes(Nodes):
    """Three nodes with three listeners each: for clients, over TLS; for who speaks by hand; and one that wants to see a login soon."""

    def __init__(self, keytab):
        super().__init__(3, {
            "listeners": "TICKETS://127.0.0.1:{port},PLAIN://127.0.0.1:{port+300},HASTY://127.0.0.1:{port+400}", "advertised.listeners": "TICKETS://localhost:{port},PLAIN://localhost:{port+300}",
            "listener.security.protocol.map": "TICKETS:SASL_SSL,PLAIN:SASL_PLAINTEXT,HASTY:SASL_PLAINTEXT", "listener.hasty.sasl.login-timeout": "5s", "sasl.enabled.mechanisms": "GSSAPI",
            "sasl.kerberos.keytab": keytab, "sasl.kerberos.principal.to.local.rules": "RULE:[2:$1-$2](.*-OPS)/L,DEFAULT", "super.users": "User:alice;User:bob", "default.replication.factor": 3, "log-level": "debug"})
        self.plain_port, self.hasty_port = self.port + 300, self.port + 400
        self.bootstrap = self.addresses().replace("127.0.0.1", "localhost")

    def logs(self):
        for i in range(self.nodes):
            with open(os.path.join(self.dir, "%d.log" % (i + 1))) as log:
                yield from log

    def await_line(self, *patterns):
        """Until the log of a node has a line with all patterns."""
        await_condition(lambda: any(all(re.search(p, line) for p in patterns) for line in self.logs()), "a line in the log with %s" % " and ".join(patterns))


class Wire:
    """The protocol by hand."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), 60)

    def send(self, frame):
        self.socket.sendall(struct.pack(">i", len(frame)) + frame)

    def receive(self):
        """-> a frame; None at the end of the connection"""
        try:
            head = self.exactly(4)
            return head and self.exactly(struct.unpack(">i", head)[0])
        except ConnectionResetError:
            return None

    def exactly(self, count):
        data = b""
        while len(data) < count:
            more = self.socket.recv(count - len(data))
            if not more:
                return None
            data += more
        return data

    def call(self, api, version, body=b""):
        self.send(struct.pack(">hhih", api, version, 7, -1) + body)
        answer = self.receive()
        return answer and answer[4:]

    def begin(self, version=1):
        equal(self.call(HANDSHAKE, version, b"\0\6GSSAPI")[:2], b"\0\0", "error of SaslHandshake")
        return self

    def authenticate(self, token):
        """-> (error, token); None when the connection ends instead."""
        answer = self.call(AUTHENTICATE, 0, struct.pack(">i", len(token)) + token)
        if answer is None:
            return None
        error, text = struct.unpack_from(">hh", answer)
        return error, answer[4 + max(0, text) + 4:]


def client(principal="alice", service="kafka"):
    """One side of a login, by Debian's library."""
    import gssapi
    store = {"client_keytab": REALM.path("clients.keytab"), "ccache": "MEMORY:" + principal}
    tickets = gssapi.Credentials(usage="initiate", store=store, name=gssapi.Name(principal, gssapi.NameType.kerberos_principal))
    return gssapi.SecurityContext(usage="initiate", creds=tickets, name=gssapi.Name(service + "@localhost", gssapi.NameType.hostbased_service), flags=gssapi.RequirementFlag.mutual_authentication)


def access(name, options):
    """A file for Kafka's tools and ours."""
    return properties(REALM.path(name + ".properties"), {
        "security.protocol": "SASL_SSL", "ssl.truststore.type": "PEM", "ssl.truststore.location": NODES.issuer.certificate, "sasl.mechanism": "GSSAPI", "sasl.kerberos.service.name": "kafka",
        "sasl.jaas.config": "com.sun.security.auth.module.Krb5LoginModule required %s;" % options})


def by_key(principal):
    return access(principal + "-key", 'useKeyTab=true storeKey=true keyTab="%s" principal="%s@%s"' % (REALM.path("clients.keytab"), principal, REALM.name))


def by_ticket(principal):
    """-> (properties, environment)"""
    cache = "FILE:" + REALM.path(principal + ".cache")
    REALM.run("kinit", "-k", "-t", REALM.path("clients.keytab"), principal, KRB5CCNAME=cache)
    return access("tickets", "useTicketCache=true"), {"KRB5CCNAME": cache}


def run(*command, text="", code=0, **environment):
    done = subprocess.run(command, env=dict(os.environ, **environment), input=text, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=120)
    equal(done.returncode, code, "exit code of %s, which says %s" % (" ".join(command), (done.stdout + done.stderr)[-500:]))
    return done.stdout if code == 0 else done.stderr


def write_and_read(topic, write, read):
    lines = ["%s %d" % (topic, i) for i in range(COUNT)]
    run(*write[0], text="\n".join(lines) + "\n", **write[1])
    equal([line for line in run(*read[0], **read[1]).splitlines() if line.startswith(topic)], lines, "records")


def java():
    if not os.path.exists(TOOL):
        return "without Kafka's tools"
    jvm = {"KAFKA_OPTS": "-Xmx256m -Djava.security.krb5.conf=" + os.environ["KRB5_CONFIG"]}
    place, (ticket, cache) = ["--bootstrap-server", NODES.bootstrap, "--topic", "java"], by_ticket("bob")
    write_and_read("java", ([TOOL, "console-producer", *place, "--command-config", by_key("alice")], jvm),
                   ([TOOL, "console-consumer", *place, "--command-config", ticket, "--from-beginning", "--max-messages", str(COUNT), "--timeout-ms", "60000"], {**jvm, **cache}))


def kcat():
    def command(*more):
        settings = {"security.protocol": "SASL_SSL", "ssl.ca.location": NODES.issuer.certificate, "sasl.mechanism": "GSSAPI", "sasl.kerberos.service.name": "kafka", "sasl.kerberos.principal": "alice",
                    "sasl.kerberos.keytab": REALM.path("clients.keytab"), "sasl.kerberos.kinit.cmd": 'kinit -k -t "%{sasl.kerberos.keytab}" %{sasl.kerberos.principal}'}
        return ["kcat", "-b", NODES.bootstrap, "-t", "kcat", "-p", "0", *(word for item in settings.items() for word in ("-X", "%s=%s" % item)), *more], {"KRB5CCNAME": "FILE:" + REALM.path("kcat.cache")}
    write_and_read("kcat", command("-P"), command("-C", "-q", "-o", "beginning", "-c", str(COUNT)))


def ours():
    place, (ticket, cache) = ["--bootstrap-server", NODES.bootstrap, "--topic", "ours"], by_ticket("bob")
    write_and_read("ours", ([PROGRAM, "produce", *place, "--command-config", by_key("alice")], {}),
                   ([PROGRAM, "consume", *place, "--command-config", ticket, "--from-beginning", "--max-messages", str(COUNT)], cache))
    said = run(PROGRAM, "topics", "--bootstrap-server", NODES.bootstrap, "--list", "--command-config", access("tickets", "useTicketCache=true"), code=1)
    expect("failed to obtain a ticket for kafka/localhost" in said, "who has no ticket is told: " + said)


def log_in(wire, context):
    error, answer = wire.authenticate(context.step())
    equal((error, context.step(answer)), (0, None), "error and what follows the server's answer")
    error, offer = wire.authenticate(b"")
    equal((error, context.unwrap(offer).message), (0, NO_PROTECTION), "error and offer")
    return wire.authenticate(context.wrap(NO_PROTECTION, False).message)


def users():
    for node, (principal, user) in enumerate([("alice", "alice"), ("Carol/OPS", "carol-ops"), ("bob", "bob")]):
        equal(log_in(Wire(NODES.plain_port + node).begin(), client(principal)), (0, b""), "end of the login of " + principal)
        NODES.await_line("User:%s authenticated with GSSAPI" % user)


def old_clients():
    """Tokens without requests around them. The client has the last word: an answer too many would be taken for that to its next request."""
    wire, context = Wire(NODES.plain_port).begin(version=0), client()
    wire.send(context.step())
    context.step(wire.receive())
    wire.send(b"")
    equal(context.unwrap(wire.receive()).message, NO_PROTECTION, "offer")
    wire.send(context.wrap(NO_PROTECTION, False).message)
    equal(wire.call(VERSIONS, 0)[:2], b"\0\0", "error of the first request")


def refused(token, reason, *before):
    wire = Wire(NODES.plain_port).begin()
    for t in before:
        equal(wire.authenticate(t)[0], 0, "error of an earlier token")
    equal((wire.authenticate(token) or [None])[0], SASL_AUTHENTICATION_FAILED, "error")
    equal(wire.receive(), None, "what follows a refusal")
    NODES.await_line("closed, authentication failed", reason)


def garbage():
    good = client().step()
    refused(b"", "the client sent no ticket")
    refused(b"\x60" + os.urandom(400), "Kerberos rejected the ticket")
    refused(os.urandom(100_000), "Kerberos rejected the ticket")
    refused(good[:-20] + bytes(20), "Decrypt integrity check failed")
    refused(good[:200], "Kerberos rejected the ticket")
    refused(b"more", "did not wait for the security layer offer", client().step())
    refused(b"no signature", "Kerberos rejected alice@", client().step(), b"")


def other_protection():
    wire, context = Wire(NODES.plain_port).begin(), client()
    context.step(wire.authenticate(context.step())[1])
    wire.authenticate(b"")
    equal(wire.authenticate(context.wrap(b"\4\0\1\0", True).message)[0], SASL_AUTHENTICATION_FAILED, "error")
    NODES.await_line("closed, authentication failed", "which was not offered")


def replay():
    """Like Kafka's the node says nothing, so that a client which is taken for another one tries again."""
    token = client().step()
    equal(Wire(NODES.plain_port).begin().authenticate(token)[0], 0, "error of the first time")
    equal(Wire(NODES.plain_port).begin().authenticate(token), None, "answer to the second time")
    NODES.await_line("closed, authentication failed", "replay")


def new_keys():
    """Whoever asks for a ticket now gets one for the new key; older tickets are still good."""
    old = client().step()
    REALM.add("kafka/localhost", "server.keytab")
    for ticket in old, REALM.ticket("alice", "clients.keytab"):
        equal(Wire(NODES.plain_port).begin().authenticate(ticket)[0], 0, "error")


def foreign_realm():
    """A service of the same name in another realm has another key."""
    other = Realm(os.path.join(DIRECTORY, "other"), "OTHER.TEST")
    try:
        other.add("kafka/localhost", "server.keytab")
        other.add("alice", "clients.keytab")
        refused(other.ticket("alice", "clients.keytab"), "Kerberos rejected the ticket")
    finally:
        other.stop()


def silent_client():
    """Who does not say what shall protect the connection is not let in, and does not stay."""
    context = client()
    ticket = context.step()
    wire = Wire(NODES.hasty_port).begin()
    context.step(wire.authenticate(ticket)[1])
    wire.authenticate(b"")
    equal(wire.receive(), None, "what a silent client gets")
    impatient, context = Wire(NODES.plain_port).begin(), client()
    context.step(impatient.authenticate(context.step())[1])
    impatient.authenticate(b"")
    answer = impatient.call(3, 0, struct.pack(">i", 0))
    expect(not answer or b"localhost" not in answer, "Metadata was served: %s" % answer)


def main():
    global DIRECTORY, REALM, NODES
    with tempfile.TemporaryDirectory(prefix="interop-kerberos.") as DIRECTORY:
        REALM = Realm(os.path.join(DIRECTORY, "realm"))
        os.environ.update(REALM.environment)
        try:
            for service in "kafka", "http":
                keytab = REALM.add(service + "/localhost", "server.keytab")
            for principal in "alice", "bob", "Carol/OPS":
                REALM.add(principal, "clients.keytab")
            expired = REALM.expired_ticket("alice", "clients.keytab")
            with KerberosNodes(keytab) as NODES:
                listing = [PROGRAM, "topics", "--list", "--bootstrap-server", NODES.bootstrap, "--command-config", by_key("alice")]
                await_condition(lambda: subprocess.run(listing, stdout=sys.stderr, stderr=sys.stderr).returncode == 0, "nodes that let alice in", seconds=120)
                check("java", java)
                check("kcat", kcat)
                check("our client", ours)
                check("principals become users", users)
                check("tokens without requests", old_clients)
                check("garbage is refused", garbage)
                check("protection that was not offered is refused", other_protection)
                check("a replayed ticket is refused", replay)
                check("new keys need no restart", new_keys)
                check("a ticket of a foreign realm is refused", foreign_realm)
                check("a ticket for another service is refused", refused, client(service="http").step(), "Kerberos rejected the ticket")
                check("an expired ticket is refused", refused, expired, "expired")
                check("a silent client does not stay", silent_client)
        finally:
            REALM.stop()


if reason := reason_to_skip():
    from checks import Skipped
    def skip():
        raise Skipped(reason)
    check("all checks", skip)
else:
    main()
