"""The application that celery_drill.py runs in a worker."""
import os
import time
from pathlib import Path

from celery import Celery

app = Celery(broker=os.environ["DRILL_BROKER"])
app.conf.update(task_acks_late=True, broker_transport_options={"confirm_publish": True})


@app.task(name="work")
def work(directory, name, is_long):
    """A long task runs until the drill creates the file `finish`."""
    with open(Path(directory, "runs"), "a") as runs:
        print(name, file=runs)
    while is_long and not Path(directory, "finish").exists():
        time.sleep(0.1)
