"""A Celery worker on one node runs each task once, while the other two nodes restart and its queue moves."""
import json
import os
import subprocess
import tempfile
from collections import Counter
from pathlib import Path

from free_port import free_port
from launcher import Launcher, is_running
from waiting import Failure, expect, require, retry

# A long task stays unacknowledged until the file "finish" exists, and a scheduled one until it has run.
APPLICATION = """
import os, sys, time
from celery import Celery

app = Celery("jobs", broker=os.environ["BROKER"])
app.conf.update(task_acks_late=True, broker_transport_options={"confirm_publish": True})

@app.task(name="work")
def work(name):
    with open("started", "a") as started:
        print(name, file=started)
    while name.startswith("long") and not os.path.exists("finish"):
        time.sleep(0.1)

if __name__ == "__main__":
    for index, name in enumerate(sys.argv[1:]):
        work.apply_async([name], countdown=2 * index if name.startswith("scheduled") else None)
"""


class Site:
    def __init__(self, directory):
        self.directory = Path(directory)
        settings = {"amqp.listener": "127.0.0.1:{port+300}", "console.enabled": "false", "queues.request-timeout": "2m"}
        self.launcher = Launcher(str(self.directory / "nodes"), free_port(10, 20, 21, 101, 201, 300), 3, settings)
        self.environment = {**os.environ, "BROKER": f"amqp://127.0.0.1:{self.launcher.port + 300}", "C_FORCE_ROOT": "1"}
        self.sent = []
        (self.directory / "jobs.py").write_text(APPLICATION)
        (self.directory / "started").touch()

    def python(self, *arguments):
        return subprocess.Popen(["/usr/bin/python3", *arguments], cwd=self.directory, env=self.environment, stdout=subprocess.DEVNULL)

    def send(self, kind, count):
        names = [f"{kind}-{len(self.sent) + index}" for index in range(count)]
        expect(self.python("jobs.py", *names).wait() == 0, f"failed to send {names}")
        self.sent += names
        return names

    def started(self):
        return Counter((self.directory / "started").read_text().split())

    def await_tasks(self, names):
        retry(lambda: require(not (missing := set(names) - set(self.started())), f"{missing} have not started"))

    def command(self, *arguments):
        command = [os.environ["ACTORBROKER"], *arguments, "--bootstrap-server", self.launcher.address()]
        return subprocess.run(command, capture_output=True, text=True, check=False).stdout

    def move_queue(self, replicas):
        plan = self.directory / "plan.json"
        plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "queue.celery", "partition": 0, "replicas": replicas}]}))
        self.command("reassign", "--execute", "--reassignment-json-file", str(plan))

        def elect():
            self.command("elect", "--election-type", "preferred", "--all-topic-partitions")
            described = self.command("topics", "--describe", "--topic", "queue.celery")
            require(f"Leader: {replicas[0]}" in described, f"the queue has not moved: {described}")

        retry(elect)

    def restart(self, node):
        pid = self.launcher.pid(node)
        self.launcher.kill(node, "TERM")
        retry(lambda: require(not is_running(pid), f"node {node} has not stopped"))
        self.launcher.restart(node)


def disturb(site):
    site.await_tasks(site.send("long", 4))
    site.send("scheduled", 20)
    for step, argument in [(site.move_queue, [2, 3, 1]), (site.restart, 2), (site.move_queue, [3, 1, 2]), (site.restart, 3),
                           (site.move_queue, [2, 3]), (site.move_queue, [1, 2, 3])]:
        step(argument)
        site.await_tasks(site.send("short", 5))
    (site.directory / "finish").touch()
    site.await_tasks(site.sent)
    site.await_tasks(site.send("short", 1))
    repeated = site.started() - Counter(site.sent)
    expect(not repeated, f"tasks ran again: {dict(repeated)}")


def run():
    if not Path("/usr/lib/python3/dist-packages/celery").exists():
        subprocess.run("apt-get update -qq && apt-get install -y -qq --no-install-recommends python3-celery", shell=True, check=True)
    with tempfile.TemporaryDirectory(prefix="queues.") as directory:
        site = Site(directory)
        try:
            site.launcher.start()
            with site.python("-m", "celery", "--app", "jobs", "worker", "--concurrency", "10") as worker:
                try:
                    disturb(site)
                finally:
                    (site.directory / "finish").touch()
                    worker.terminate()
        except Failure as failure:
            print(f"celery failed: {failure}", flush=True)
            return [False]
        finally:
            site.launcher.stop()
    print(f"celery passed with {len(site.sent)} tasks", flush=True)
    return [True]
