"""A Celery worker on one node holds long and scheduled tasks, while the other nodes restart and its queues move."""
import collections
import os
import subprocess
from pathlib import Path

import pika
from celery import Celery
from protocol import Partition
from trial import Scenario
from waiting import expect, require, retry

QUEUES = ["mail", "reports"]
HOME = 1
AMQP_PORT_DISTANCE = 50
COUNTDOWNS = [2, 5, 10, 20]


def run(trial):
    cluster = trial.cluster
    port = cluster.http_address(HOME)[1] + AMQP_PORT_DISTANCE
    url = f"amqp://guest:guest@127.0.0.1:{port}//"
    runs, sent = cluster.directory / "runs", []
    runs.touch()
    client = Celery(broker=url, broker_transport_options={"confirm_publish": True})

    def send(is_long=False, countdown=None):
        for queue in QUEUES:
            sent.append(f"{queue}-{len(sent)}")
            client.send_task("work", [str(cluster.directory), sent[-1], is_long], queue=queue, countdown=countdown)
        return sent[-len(QUEUES):]

    def wait_for(names):
        retry(lambda: require(set(names) <= set(runs.read_text().split()), f"not all of {names} have run"))

    command = ["/usr/bin/python3", "-B", "-m", "celery", "-A", "celery_tasks", "worker", "-P", "threads", "-c", "8", "-Q", ",".join(QUEUES)]
    environment = os.environ | {"DRILL_BROKER": url}
    with open(cluster.directory / "worker.log", "w") as log:
        worker = subprocess.Popen(command, cwd=Path(__file__).parent, env=environment, stdout=log, stderr=log)
    try:
        wait_for(send(is_long=True) + send(is_long=True))
        for node, end in [(2, cluster.stop), (3, cluster.stop), (2, cluster.kill)]:
            for countdown in COUNTDOWNS:
                send(countdown=countdown)
            cluster.move_leaders({Partition(f"queue.{queue}", 0): node for queue in QUEUES})
            wait_for(send())
            end(node)
            wait_for(send())
            cluster.start(node)
            cluster.wait_in_sync()
        (cluster.directory / "finish").touch()
        wait_for(sent)
        worker.terminate()
        worker.wait(60)
    finally:
        worker.kill()
        client.close()
    repeated = {name: count for name, count in collections.Counter(runs.read_text().split()).items() if count > 1}
    expect(not repeated, f"tasks ran more than once: {repeated}")
    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", port)) as connection:
        left = sum(connection.channel().queue_declare(queue, passive=True).method.message_count for queue in QUEUES)
    expect(left == 0, f"{left} finished tasks are still in their queues")
    print(f"{len(sent)} tasks ran once each")


SCENARIO = Scenario(
    "celery", run, {"amqp.listener": f"127.0.0.1:{{port+{300 + AMQP_PORT_DISTANCE}}}", "share.coordinator.state.topic.num.partitions": 3})
