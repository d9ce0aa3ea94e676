"""Follows docs/guides/rabbitmq.md with a real RabbitMQ: a Celery application and a backlog move, despite kills, and a shovel goes back."""
import contextlib
import itertools
import json
import os
import re
import signal
import subprocess
import tempfile
import threading
import time
import traceback
from collections.abc import Callable, Iterator
from pathlib import Path

import pika
from celery import Celery
from servers import Server

BACKLOG = 100_000
WINDOW = 500
GUIDE = Path(__file__).resolve().parents[3] / "docs/guides/rabbitmq.md"
MAX_MESSAGE_BYTES = 1 << 20
SETTINGS = {"amqp.require-login": "true", "amqp.default-user": "guest", "amqp.default-password": "guest",
            "queues.max-message-size": MAX_MESSAGE_BYTES}


def until(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + 180
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting until {what}"
        time.sleep(0.05)


def url_of(server: Server) -> str:
    return f"amqp://shop:secret@127.0.0.1:{server.port}/shop"


def command_of(rabbit: Server, ours: Server) -> list[str]:
    return [os.environ["ACTORBROKER"], "queues", "migrate", f"http://guest:guest@127.0.0.1:{rabbit.management_port}",
            "--management-url", f"http://guest:guest@127.0.0.1:{ours.management_port}"]


def depth(server: Server, queue: str) -> int:
    with server.connect("shop") as connection:
        return int(connection.channel().queue_declare(queue, passive=True).method.message_count)


def await_depth(server: Server, queue: str, count: int) -> None:
    until(f"{queue} has {count} messages", lambda: depth(server, queue) == count)


def fill(server: Server, queue: str, count: int, kind: str = "classic") -> None:
    with server.connect("shop") as connection:
        channel = connection.channel()
        channel.queue_declare(queue, durable=True, arguments={"x-queue-type": kind})
        channel.queue_bind(queue, "amq.topic", f"{queue}.*")
        for number in range(count):
            channel.basic_publish("amq.topic", f"{queue}.new", str(number), pika.BasicProperties(delivery_mode=2, headers={"n": number}))
    await_depth(server, queue, count)


def check_order(server: Server, queue: str, count: int, routing_key: str) -> int:
    """Consumes the queue, and returns the number of duplicates."""
    total, numbers = depth(server, queue), []
    with server.connect("shop") as connection:
        for method, properties, body in connection.channel().consume(queue, auto_ack=True, inactivity_timeout=60):
            assert method and (method.routing_key, properties.headers["n"]) == (routing_key, int(body)), (method, properties)
            numbers.append(int(body))
            if len(numbers) == total:
                break
    unique = list(dict.fromkeys(numbers))
    jumps = [pair for pair in itertools.pairwise(unique) if pair[1] != pair[0] + 1]
    assert unique == list(range(count)), f"{queue}: {count - len(unique)} are lost, and the order jumps at {jumps[:10]}"
    return total - count


@contextlib.contextmanager
def running(command: list[str], **variables: str) -> Iterator["subprocess.Popen[str]"]:
    with subprocess.Popen(command, cwd=Path(__file__).parent, env=os.environ | variables, stdin=subprocess.DEVNULL, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


class Application(threading.Thread):
    """Sends tasks all the time, some with a countdown, and records those that a broker has confirmed."""

    def __init__(self, directory: str, server: Server) -> None:
        super().__init__(daemon=True)
        self.directory, self.stopping = directory, threading.Event()
        self.sent: list[str] = []
        Path(directory, "runs").touch()
        self.point_to(server)

    def point_to(self, server: Server) -> None:
        self.client = Celery(broker=url_of(server), broker_transport_options={"confirm_publish": True})

    def run(self) -> None:
        while not self.stopping.wait(0.05):
            name = str(len(self.sent))
            self.client.send_task("work", [self.directory, name, False], countdown=None if len(self.sent) % 5 else 10)
            self.sent.append(name)

    def finished(self) -> list[str]:
        return Path(self.directory, "runs").read_text().split()


def an_application_and_its_backlog_move(rabbit: Server, ours: Server) -> None:
    rabbit.call("PUT", "vhosts/shop")
    rabbit.call("PUT", "users/shop", {"password": "secret", "tags": ""})
    rabbit.call("PUT", "permissions/shop/shop", dict.fromkeys(["configure", "write", "read"], ".*"))
    backlogs = {"invoices": (BACKLOG * 3 // 5, "classic"), "orders": (BACKLOG * 2 // 5, "quorum")}
    for queue, (count, kind) in backlogs.items():
        fill(rabbit, queue, count, kind)
    migrate = command_of(rabbit, ours)
    worker = ["/usr/bin/python3", "-B", "-m", "celery", "-q", "-A", "celery_tasks", "worker", "-P", "threads", "-l", "critical"]
    with tempfile.TemporaryDirectory() as directory, running(worker, DRILL_BROKER=url_of(rabbit)) as old_worker:
        application = Application(directory, rabbit)
        application.start()
        until("tasks run on RabbitMQ", application.finished)
        subprocess.run([*migrate, "--definitions-only"], check=True)
        with running(worker, DRILL_BROKER=url_of(ours)):
            old_worker.terminate()
            old_worker.wait(60)
            with running([*migrate, "--follow"]):
                until("half of the backlog has moved", lambda: depth(ours, "invoices") >= BACKLOG // 2)
            with running([*migrate, "--follow"]) as command:
                until("the next queue is moving", lambda: depth(ours, "orders") >= BACKLOG // 10)
                ours.launcher.kill(1)
                assert command.wait(120) == 1
            assert depth(rabbit, "orders") > 0, "the kills came too late"
            ours.launcher.restart(1)
            ours.wait_until_open()
            with running([*migrate, "--follow"]) as command:
                until("the backlog has moved", lambda: depth(rabbit, "orders") == 0)
                application.point_to(ours)
                switched = len(application.sent)
                until("tasks are sent to ActorBroker", lambda: len(application.sent) > switched + 20)
                command.send_signal(signal.SIGTERM)
                command.wait(60)
            subprocess.run([*migrate, "--yes"], check=True)
            application.stopping.set()
            application.join()
            until("every task has run", lambda: set(application.sent) <= set(application.finished()))
        repeated = len(application.finished()) - len(application.sent)
    duplicates = sum(check_order(ours, queue, count, f"{queue}.new") for queue, (count, _) in backlogs.items())
    assert duplicates <= 2 * WINDOW, f"{duplicates} duplicates"
    print(f"{BACKLOG} messages moved in order, with {duplicates} duplicates; {len(application.sent)} tasks ran, {repeated} of them twice")


def quorum_queues_keep_their_order_after_a_failure(rabbit: Server, ours: Server) -> None:
    """Each failure follows an acknowledgement, so RabbitMQ has further deliveries in transit."""
    queues = [f"full{number}" for number in range(8)]
    for queue in queues:
        fill(rabbit, queue, 3 * WINDOW, "quorum")
    limit = {"max-length": WINDOW + 123, "overflow": "reject-publish"}
    ours.call("PUT", "policies/shop/full", {"pattern": "^full", "definition": limit})
    migrate = [*command_of(rabbit, ours), "--yes"]
    assert subprocess.run(migrate, check=False).returncode == 1
    ours.call("DELETE", "policies/shop/full")
    subprocess.run(migrate, check=True)
    for queue in queues:
        assert check_order(ours, queue, 3 * WINDOW, f"{queue}.new") <= WINDOW


def what_cannot_move_is_reported_and_stays(rabbit: Server, ours: Server) -> None:
    fill(rabbit, "held", 2)
    with rabbit.connect("shop") as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("large", durable=True, arguments={"x-queue-type": "quorum", "x-delivery-limit": 1})
        channel.queue_declare("transient", auto_delete=True)
        generated = channel.queue_declare("").method.queue
        for queue, size in [("large", MAX_MESSAGE_BYTES + 1), ("transient", 1), (generated, 1)]:
            channel.basic_publish("", queue, bytes(size))
        channel.basic_get("held")
        for _ in range(2):
            done = subprocess.run([*command_of(rabbit, ours), "--yes", "--json"], stdout=subprocess.PIPE, check=False)
            notes = {queue["name"]: queue["note"] for queue in json.loads(done.stdout)["queues"] if queue.get("note")}
            assert done.returncode == 1 and notes.keys() == {"held", "large", generated}, notes
    assert (depth(rabbit, "large"), depth(ours, "transient"), depth(ours, "held")) == (1, 1, 1)


def the_shovel_works_in_both_directions(rabbit: Server, ours: Server) -> None:
    rabbit.launcher.stop()
    Path(rabbit.launcher.dir, "plugins").write_text("[rabbitmq_management,rabbitmq_shovel].")
    rabbit.start()
    shovel = json.loads(re.findall(r"set_parameter [^']*'(.*?)'", GUIDE.read_text(), re.DOTALL)[0])
    for queue, source, target in [("forth", rabbit, ours), ("back", ours, rabbit)]:
        fill(source, queue, 2000, "quorum")
        fill(target, queue, 0, "quorum")
        ends = {"src-uri": url_of(source), "src-queue": queue, "dest-uri": url_of(target), "dest-queue": queue}
        assert rabbit.call("PUT", f"parameters/shovel/shop/{queue}", {"value": shovel | ends}) == (201, None)
        await_depth(target, queue, 2000)
        assert check_order(target, queue, 2000, queue) == 0
        rabbit.call("DELETE", f"parameters/shovel/shop/{queue}")
        assert depth(source, queue) == 0


def run(servers: list[Server]) -> Iterator[bool]:
    for check in (an_application_and_its_backlog_move, quorum_queues_keep_their_order_after_a_failure,
                  what_cannot_move_is_reported_and_stays, the_shovel_works_in_both_directions):
        try:
            check(*servers)
            print(f"{check.__name__} passed", flush=True)
            yield True
        except (AssertionError, subprocess.SubprocessError, pika.exceptions.AMQPError):
            print(f"{check.__name__} failed: {traceback.format_exc()}", flush=True)
            yield False
