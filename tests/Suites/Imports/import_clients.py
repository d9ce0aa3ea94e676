"""Minimal clients, which show each answer of a server instead of retrying."""
import base64
import contextlib
import hashlib
import hmac
import http.client
import json
import socket
import ssl
import struct

import pika

CERTIFICATES = [None, "client", "neighbour", "stranger"]
TLS_VERSIONS = ["TLSv1_2", "TLSv1_3"]


def text(value):
    return struct.pack(">h", len(value.encode())) + value.encode()


def http_status(port, path, login, method="GET", body=None):
    headers = {"Authorization": f"Basic {base64.b64encode(':'.join(login).encode()).decode()}"}
    if method != "GET":
        headers["Content-Type"] = "application/json"
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        return connection.getresponse().status


def tls_answers(folder, port, greeting):
    """Yields whether the server responds to a greeting, for each certificate and version."""
    for certificate in CERTIFICATES:
        for version in TLS_VERSIONS:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            context.minimum_version = context.maximum_version = ssl.TLSVersion[version]
            if certificate:
                context.load_cert_chain(folder / f"{certificate}.crt", folder / f"{certificate}.key")
            try:
                with context.wrap_socket(socket.create_connection(("127.0.0.1", port), 30)) as stream:
                    stream.sendall(greeting)
                    is_served = bool(stream.recv(1))
            except (ssl.SSLError, ConnectionError):
                is_served = False
            yield (certificate, version), is_served


def amqp_connection(port, login, host="/"):
    """Returns None if the login or the virtual host is refused."""
    try:
        return pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", port, host, pika.PlainCredentials(*login), heartbeat=0))
    except (pika.exceptions.ProbableAuthenticationError, pika.exceptions.ProbableAccessDeniedError):
        return None


class Client(contextlib.AbstractContextManager):
    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), 30)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def __exit__(self, *_):
        self.socket.close()

    def read(self, count):
        data = b""
        while len(data) < count:
            if not (part := self.socket.recv(count - len(data))):
                raise ConnectionResetError
            data += part
        return data


class Kafka(Client):
    @staticmethod
    def frame(api, version, body):
        request = struct.pack(">hhi", api, version, 1) + text("imports") + body
        return struct.pack(">i", len(request)) + request

    def call(self, api, version, body):
        self.socket.sendall(self.frame(api, version, body))
        return self.read(struct.unpack(">i", self.read(4))[0])[4:]

    def exchange(self, token):
        """Returns the server's SASL token, or None for an error."""
        response = self.call(36, 0, struct.pack(">i", len(token.encode())) + token.encode())
        error, length = struct.unpack_from(">hh", response)
        return None if error else response[8 + max(length, 0):].decode()

    def plain(self, user, password):
        self.call(17, 1, text("PLAIN"))
        return self.exchange(f"\0{user}\0{password}") is not None

    def scram(self, user, password):
        self.call(17, 1, text("SCRAM-SHA-512"))
        first = f"n={user},r=nonce"
        challenge = self.exchange(f"n,,{first}")
        fields = dict(field.split("=", 1) for field in challenge.split(","))
        salted = hashlib.pbkdf2_hmac("sha512", password.encode(), base64.b64decode(fields["s"]), int(fields["i"]))
        key, final = hmac.digest(salted, b"Client Key", "sha512"), f"c=biws,r={fields['r']}"
        signature = hmac.digest(hashlib.sha512(key).digest(), f"{first},{challenge},{final}".encode(), "sha512")
        proof = bytes(a ^ b for a, b in zip(key, signature, strict=True))
        return self.exchange(f"{final},p={base64.b64encode(proof).decode()}") is not None


class Mqtt(Client):
    """MQTT 5, whose acknowledgements have reason codes."""

    def send(self, kind, body):
        self.socket.sendall(bytes([kind, len(body)]) + body)

    def receive(self):
        kind, length, shift = self.read(1)[0] >> 4, 0, 0
        while True:
            digit = self.read(1)[0]
            length, shift = length | (digit & 127) << shift, shift + 7
            if digit < 128:
                return kind, self.read(length)

    def expect(self, wanted):
        while (packet := self.receive())[0] != wanted:
            pass
        return packet[1]

    def log_in(self, user, password):
        self.send(0x10, text("MQTT") + b"\5\xc2\0\0\0" + text(f"id-{user}") + text(user) + text(password))
        return self.expect(2)[1] == 0

    def publishes(self, topic, retain=False):
        self.send(0x32 | retain, text(topic) + b"\0\1\0x")
        return (self.expect(4) + b"\0")[2] < 0x80

    def receives(self, topic, timeout):
        """Returns whether a subscription gets the topic's retained message. With a timeout of 0, it must precede a ping's response."""
        self.send(0x82, b"\0\2\0" + text(topic) + b"\0")
        if self.expect(9)[-1] >= 0x80:
            return False
        if not timeout:
            self.send(0xC0, b"")
        self.socket.settimeout(timeout or 30)
        try:
            is_received = self.receive()[0] == 3
        except TimeoutError:
            is_received = False
        self.socket.settimeout(30)
        if is_received and not timeout:
            self.expect(13)
        return is_received


def foreign_logins(port, login, own):
    """Yields whether a login works on each port of `secured_node`, except that of the protocol `own`."""
    with Kafka(port) as kafka:
        yield "Kafka's port", kafka.scram(*login)
    for path in ("/api/v1/topics", "/registry/subjects", "/connect/connectors"):
        yield path, http_status(port + 1, path, login) != 401
    if own == "amqp":
        with Mqtt(port + 3) as mqtt:
            yield "MQTT", mqtt.log_in(*login)
    else:
        yield "AMQP", amqp_connection(port + 2, login) is not None
