#!/usr/bin/python3
"""Clients push their metrics by themselves (KIP-714): Kafka's Java producer, asked by a subscription, to the broker that `run` has started with this program as its receiver of OTLP."""
import http.server, os, re, subprocess, threading

from checks import ACCESS, BOOTSTRAP, RUN, Skipped, await_condition, check, expect
from tools import Tools

TOOL = os.path.join(os.environ["INTEROP_KAFKA"], "tool")
CLIENT, RECEIVED = RUN + "-telemetry", []
tool = Tools().run


class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        RECEIVED.append(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_):
        pass


def push():
    if not os.environ.get("INTEROP_METRICS"):
        raise Skipped("only with brokers that are started here")
    server = http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["INTEROP_METRICS"])), Receiver)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    tool("client-metrics", "--alter", "--name", CLIENT, "--metrics", "org.apache.kafka.producer.", "--interval", "100", "--match", "client_id=" + CLIENT)
    expect(re.search(r"client_id=" + CLIENT, tool("client-metrics", "--describe", "--name", CLIENT)), "the subscription is not described")
    try:
        tool("topics", "--create", "--topic", CLIENT, "--partitions", "1")
        producer = subprocess.Popen([TOOL, "console-producer", "--bootstrap-server", BOOTSTRAP, *ACCESS, "--topic", CLIENT, "--command-property", "client.id=" + CLIENT], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
        try:
            await_condition(lambda: any(b"org.apache.kafka.producer." in body and CLIENT.encode() in body and b"apache-kafka-java" in body for body in RECEIVED), "the producer's metrics")
        finally:
            producer.communicate(timeout=120)  # it ends with its input
    finally:
        tool("client-metrics", "--delete", "--name", CLIENT)
    return "%d bytes" % sum(map(len, RECEIVED))


check("a Java producer pushes its metrics", push)
