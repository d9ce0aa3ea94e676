"""AMQP 0-9-1, Service Bus, Event Hubs, MQTT and STOMP, with their usual clients."""
import importlib
import queue
import subprocess
import sys
import uuid
from pathlib import Path
from typing import Any

import wire
from beside_kafka import root

from .target import AMQP, MQTT, SHORT_LIVED, STOMP, TIMEOUT, Target, require

sys.path.append("/usr/lib/python3/dist-packages")
pika = importlib.import_module("pika")
paho = importlib.import_module("paho.mqtt.client")
stomp = importlib.import_module("stomp")

MESSAGES, DEVICES = 30, 100
AZURE_PACKAGES = Path(root, "tests", "Suites", "Azure")


class MessagingLoads:
    def __init__(self, target: Target) -> None:
        self._target = target
        wire.create_topic(target.cluster.bootstrap, "hub", 1, 3, SHORT_LIVED)
        if not (AZURE_PACKAGES / "node_modules").exists():
            subprocess.run(["npm", "ci", "--ignore-scripts", "--loglevel=error"], cwd=AZURE_PACKAGES, check=True)
        self._azure = subprocess.Popen(["node", Path(__file__).with_name("azure.mjs"), AZURE_PACKAGES], stdin=subprocess.PIPE,
                                       stdout=subprocess.PIPE, text=True)

    def close(self) -> None:
        self._azure.kill()
        self._azure.wait()

    def use_amqp(self) -> None:
        """Sends each message through an exchange to a durable and to a transient queue."""
        parameters = pika.ConnectionParameters("127.0.0.1", self._target.port(AMQP), heartbeat=10, blocked_connection_timeout=TIMEOUT)
        with pika.BlockingConnection(parameters) as connection:
            channel, bodies = connection.channel(), {uuid.uuid4().bytes for _ in range(MESSAGES)}
            channel.confirm_delivery()
            names = [channel.queue_declare("work", durable=True).method.queue, channel.queue_declare("", exclusive=True).method.queue]
            for name in names:
                channel.queue_bind(name, "amq.fanout")
            for body in bodies:
                channel.basic_publish("amq.fanout", "", body, pika.BasicProperties(delivery_mode=2))
            for name in names:
                missing, deliveries = set(bodies), channel.consume(name, inactivity_timeout=TIMEOUT)
                while missing:
                    method, _, body = next(deliveries)
                    require(method, f"{len(missing)} confirmed messages have not arrived in queue {name}")
                    channel.basic_ack(method.delivery_tag)
                    missing.discard(body)
                channel.cancel()

    def use_mqtt(self) -> None:
        """A device resumes its persistent session, receives its own messages, and sometimes vanishes with a will."""
        device, received = f"device-{self._target.random.randrange(DEVICES)}", queue.Queue[bytes]()
        client, missing = paho.Client(device, clean_session=False), {uuid.uuid4().bytes for _ in range(MESSAGES)}
        client.on_message = lambda _client, _data, message: received.put(message.payload)
        client.will_set(f"{device}/will", "gone", qos=1)
        client.connect("127.0.0.1", self._target.port(MQTT))
        try:
            client.subscribe(f"{device}/#", qos=2)
            for number, payload in enumerate(missing):
                client.publish(f"{device}/reading", payload, qos=1 + number % 2, retain=number == 0)
            for _ in range(TIMEOUT * 20):
                require(client.loop(timeout=0.1) == paho.MQTT_ERR_SUCCESS, "the connection has ended")
                while not received.empty():
                    missing.discard(received.get())
                if not missing:
                    break
            require(not missing, f"{len(missing)} messages have not arrived")
            if self._target.random.random() < 0.8:
                client.disconnect()
        finally:
            if client.socket():
                client.socket().close()

    def use_stomp(self) -> None:
        """Sends messages to a durable queue in a transaction, and acknowledges each delivery."""
        connection = stomp.Connection12([("127.0.0.1", self._target.port(STOMP))], vhost="/", reconnect_attempts_max=1)
        listener, frames = stomp.ConnectionListener(), queue.Queue[Any]()
        listener.on_message = listener.on_error = frames.put
        listener.on_disconnected = lambda: frames.put(None)
        connection.set_listener("", listener)
        connection.connect("guest", "guest")
        try:
            missing, transaction = {uuid.uuid4().hex for _ in range(MESSAGES)}, connection.begin()
            for body in missing:
                connection.send("/queue/texts", body, persistent="true", transaction=transaction)
            connection.commit(transaction)
            connection.subscribe("/queue/texts", "1", ack="client-individual")
            while missing:
                frame = frames.get(timeout=TIMEOUT)
                require(frame, "the connection has ended")
                require(frame.cmd == "MESSAGE", frame.body)
                connection.ack(frame.headers["ack"])
                missing.discard(frame.body)
        finally:
            connection.transport.disconnect_socket()

    def use_azure(self) -> None:
        assert self._azure.stdin and self._azure.stdout
        print(self._target.port(AMQP), file=self._azure.stdin, flush=True)
        result = self._azure.stdout.readline().strip()
        require(result == "ok", result or "the client has exited")
