"""Starts Apache Kafka and ActorBroker with one server.properties, and gives them the same ACLs.

Kafka's answer on its own port is also the limit for our REST API and our console.
"""
import itertools
import shutil
import struct

from free_port import free_port
from import_clients import Kafka, http_status, text, tls_answers
from import_servers import ADMIN, PEERS, make_certificates, node, peer, run, wait_until

LAUNCHER = PEERS / "kafka" / "cluster"
TOPICS = ["orders", "orders.eu", "ord", "Orders", "audit", "queue.jobs"]
LISTENERS = 20
CONSOLE = LISTENERS + 2
DENIED = 29


def requests(topic):
    """Returns each request's API, version and body, and the distance of its error code from the end of the topic's name."""
    one = struct.pack(">i", 1) + text(topic)
    return {
        "describe": (3, 4, one + b"\0", -len(text(topic)) - 2),
        "produce": (0, 3, struct.pack(">hhi", -1, 1, 1000) + one + struct.pack(">iii", 1, 0, 0), 8),
        "fetch": (1, 4, struct.pack(">iiiib", -1, 0, 0, 1000, 0) + one + struct.pack(">iiqi", 1, 0, 0, 1000), 8),
        "create": (19, 2, one + struct.pack(">ihiii?", 1, 1, 0, 0, 1000, True), 0),
        "delete": (20, 1, one + struct.pack(">i", 1000), 0),
    }


def http_requests(topic):
    """Returns each request's method, path and body, by its API and the action on Kafka's port that needs the same permission."""
    return {
        ("REST", "describe"): ("GET", f"/rest/topics/{topic}/partitions", None),
        ("REST", "produce"): ("POST", f"/rest/topics/{topic}/records", "x"),
        ("REST", "fetch"): ("GET", f"/rest/topics/{topic}/partitions/0/records?timeout=0", None),
        ("console", "describe"): ("GET", f"/api/v1/topics/{topic}", None),
        ("console", "produce"): ("POST", f"/api/v1/topics/{topic}/messages", {"value": "x"}),
        ("console", "fetch"): ("GET", f"/api/v1/topics/{topic}/messages?from=beginning&limit=1", None),
        ("console", "create"): ("POST", "/api/v1/topics?validateOnly=true", {"name": topic, "partitions": 1}),
        ("console", "delete"): ("DELETE", f"/api/v1/topics/{topic}", None),
    }


def create(port, topic):
    """Kafka hides a missing permission to delete if the topic does not exist."""
    with Kafka(port + 1) as admin:
        admin.plain(*ADMIN)
        admin.call(19, 2, struct.pack(">i", 1) + text(topic) + struct.pack(">ihiii?", 1, 1, 0, 0, 30000, False))


def allows(client, topic, action):
    api, version, body, distance = requests(topic)[action]
    response = client.call(api, version, body)
    return struct.unpack_from(">h", response, response.index(text(topic)) + len(text(topic)) + distance)[0] != DENIED


def random_acl(rng, user):
    name, pattern = rng.choice([("*", 3), (rng.choice(TOPICS), 3), (rng.choice(TOPICS), 3), (rng.choice(["ord", "orders.", "a", "*"]), 4)])
    resource = b"\4" + text("kafka-cluster") + b"\3" if rng.random() < 0.1 else b"\2" + text(name) + bytes([pattern])
    host = rng.choice(["*", "*", "127.0.0.1", "10.0.0.1"])
    return resource + text(f"User:{user}") + text(host) + bytes([rng.choice([2, 3, 4, 5, 6, 7, 8]), rng.choice([2, 3, 3])])


def make_stores(folder):
    """`both` has the server's key with its chain, and trusts only the clients' authority."""
    make_certificates(folder)
    run("openssl", "pkcs12", "-export", "-inkey", "server.key", "-in", "server.crt", "-certfile", "servers.crt", "-out", "key.PKCS12",
        "-passout", "pass:secret", cwd=folder)
    run("keytool", "-importkeystore", "-srckeystore", "key.PKCS12", "-srcstorepass", "secret", "-destkeystore", "key.JKS",
        "-deststoretype", "JKS", "-deststorepass", "secret", cwd=folder)
    for kind in ("JKS", "PKCS12"):
        shutil.copy(folder / f"key.{kind}", folder / f"both.{kind}")
        for store in ("both", "trust"):
            run("keytool", "-importcert", "-noprompt", "-alias", "clients", "-file", "clients.crt", "-keystore", f"{store}.{kind}",
                "-storetype", kind, "-storepass", "secret", cwd=folder)


def random_tls(rng, folder):
    kind, (key, trust) = rng.choice(["JKS", "PKCS12"]), rng.choice([("key", "trust"), ("both", "both"), ("key", "both")])
    settings = {"client.auth": rng.choice(["required", "required", "requested", "none"]),
                "enabled.protocols": rng.choice(["TLSv1.2", "TLSv1.3", "TLSv1.2,TLSv1.3"])}
    for store, name in (("keystore", key), ("truststore", trust)):
        settings |= {f"{store}.location": folder / f"{name}.{kind}", f"{store}.type": kind, f"{store}.password": "secret"}
    return settings


def ask(folder, port, users):
    def as_user(user, password, action):
        with Kafka(port + 1) as client:
            return client.plain(user, password) and action(client)

    acls = [acl for own in users.values() for acl in own]
    last = b"\2" + text("last") + b"\3" + text("User:u0") + text("*") + b"\2\3"
    wait_until(lambda: as_user(*ADMIN, lambda client: client.call(30, 1, struct.pack(">i", len(acls)) + b"".join(acls))), "the ACLs")
    as_user(*ADMIN, lambda client: client.call(30, 1, struct.pack(">i", 1) + last))
    wait_until(lambda: as_user("u0", "u0-secret", lambda client: allows(client, "last", "describe")), "the last ACL")
    for topic in TOPICS:
        create(port, topic)
    answers = {}
    for user in users:
        with Kafka(port + 1) as client:
            answers[user, "login"] = client.plain(user, f"{user}-secret")
            for topic in TOPICS:
                answers |= {(user, (action, topic)): allows(client, topic, action) for action in requests(topic)}
                if answers[user, ("delete", topic)]:
                    create(port, topic)
    for index in range(LISTENERS):
        answers |= {(f"tls{index}", key): value for key, value in tls_answers(folder, port + 2 + index, Kafka.frame(18, 0, b""))}
    return answers


def ask_http(port, users):
    answers = {}
    for user, topic in itertools.product(users, TOPICS):
        for (api, action), (method, path, body) in http_requests(topic).items():
            status = http_status(port + CONSOLE, path, (user, f"{user}-secret"), method, body)
            # 409 is the response to an authorized creation, because the topic exists.
            if status not in (200, 403, 404, 409):
                raise RuntimeError(f"{method} {path} of {user} has the status {status}")
            answers[user, (action, topic, api)] = status in (200, 409)
        if answers[user, ("delete", topic, "console")]:
            create(port, topic)
    return answers


def compare(folder, rng, count):
    make_stores(folder)
    port = free_port(*range(1, CONSOLE + 1), 100)
    users = {f"u{index}": [random_acl(rng, f"u{index}") for _ in range(rng.randint(1, 6) if index else 0)] for index in range(count)}
    tls = {f"tls{index}": random_tls(rng, folder) for index in range(LISTENERS)}
    listeners = {"PLAINTEXT": "PLAINTEXT", "USERS": "SASL_PLAINTEXT"} | {name.upper(): "SSL" for name in tls}
    addresses = ",".join(f"{name}://127.0.0.1:{port + index}" for index, name in enumerate(listeners))
    passwords = " ".join(f'user_{user}="{user}-secret"' for user in ["admin", *users])
    settings = [
        f"listeners={addresses},CONTROLLER://127.0.0.1:{port + 100}", f"advertised.listeners={addresses}",
        f"controller.quorum.voters=1@127.0.0.1:{port + 100}", "auto.create.topics.enable=false", "num.network.threads=1",
        "listener.security.protocol.map=CONTROLLER:PLAINTEXT," + ",".join(f"{name}:{kind}" for name, kind in listeners.items()),
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:admin;User:ANONYMOUS",
        "sasl.enabled.mechanisms=PLAIN",
        f"listener.name.users.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required {passwords};",
        *(f"listener.name.{name}.ssl.{key}={value}" for name, own in tls.items() for key, value in own.items()),
    ]
    with peer(LAUNCHER, folder / "kafka", port, settings):
        theirs = ask(folder, port, users)
    console = ["--set", f"console.listener=127.0.0.1:{port + CONSOLE}", "--set", "console.client-listener=USERS"]
    with node(folder, "--properties", folder / "kafka" / "1.properties", "--data-dir", folder / "data", *console):
        ours = ask(folder, port, users)
        over_http = ask_http(port, users)
    theirs |= {(user, request): theirs[user, request[:2]] for user, request in over_http}

    def reason_for(user, request):
        is_hidden = (user, request) in over_http and not theirs[user, ("describe", request[1])]
        return "HTTP needs Describe, as Kafka's clients do (docs/reference/rest.md)" if is_hidden else None

    return theirs, ours | over_http, reason_for
