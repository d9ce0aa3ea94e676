"""Connects the clients of a load, and runs its slices."""
import asyncio
import builtins
import itertools
import random
import selectors
import time
from collections.abc import Callable, Coroutine, Iterator
from contextlib import ExitStack
from dataclasses import dataclass

from wire.latencies import Sample
from wire.throughput import RESPONSE_TIMEOUT

from .groups import Batch, DeliveryError, Group
from .processors import Processor
from .producers import Producer, TransactionalProducer
from .tally import Tally
from .templates import Template, templates

PRODUCERS, GROUPS, PROCESSORS = 4, 2, 4
COMMIT_INTERVAL = 0.1
LEAD_IN_SHARE = 0.15


@dataclass(frozen=True)
class Shape:
    value_bytes: int = 1024
    partitions_per_request: int = 16
    window: int = 1024  # The batches that a closed loop keeps between their producer and the last consumer.


@dataclass(frozen=True)
class Slice:
    """The times run from the first send to the last delivery."""
    tally: Tally
    seconds: float
    broker_cpu: float
    generator_cpu: float


class Load:
    """Producers write to `topic`. Two groups read it or, with an `output` topic, one group reads what transactions copy there."""

    def __init__(self, bootstrap: str, topic: str, output: str | None, shape: Shape, broker_cpu: Callable[[], float]) -> None:
        self._bootstrap, self._topic, self._output, self._shape, self._broker_cpu = bootstrap, topic, output, shape, broker_cpu
        self._tally = Tally()
        self._groups: list[Group] = []
        self._producers: list[Producer] = []
        self._readers = 1 if output else GROUPS
        self._undelivered = 0
        self._progress = asyncio.Event()

    def run(self, rates: list[float | None], seconds: float) -> list[Slice]:
        """Runs a lead-in and a slice at each rate, in records per second. Without a rate, the loop is closed. Call it once.

        Raises DeliveryError unless every group has received every record once and in order, and has committed its offset.
        """
        # Unlike epoll, select(2) does not round a timeout up to milliseconds.
        with asyncio.Runner(loop_factory=lambda: asyncio.SelectorEventLoop(selectors.SelectSelector())) as runner, ExitStack() as resources:
            try:
                return runner.run(self._run(rates, seconds, resources))
            except builtins.ExceptionGroup as errors:
                raise errors.exceptions[0] from None

    async def _run(self, rates: list[float | None], seconds: float, resources: ExitStack) -> list[Slice]:
        slices, requests = [], self._requests()
        async with asyncio.TaskGroup() as tasks:
            background = [tasks.create_task(task) for task in self._connect(resources)]
            for rate in rates:
                await self._run_slice(tasks, requests, rate, seconds * LEAD_IN_SHARE)
                slices.append(await self._run_slice(tasks, requests, rate, seconds))
            for group in self._groups:
                await group.verify()
            for task in background:
                task.cancel()
        await asyncio.get_running_loop().shutdown_default_executor()  # A heartbeat must finish before its member leaves.
        return slices

    def _connect(self, resources: ExitStack) -> list[Coroutine[None, None, None]]:
        """Creates the clients, and returns their background tasks."""
        def tally() -> Tally:
            return self._tally

        def join(name: str, topic: str) -> Group:
            self._groups.append(Group(self._bootstrap, f"{topic}-{name}", topic, tally, resources, read_committed=bool(self._output)))
            return self._groups[-1]

        sources = readers = [join(f"reader-{index}", self._output or self._topic) for index in range(self._readers)]
        processors: list[Processor] = []
        if self._output:
            sources = [join("processor", self._topic)]
            for index in range(PROCESSORS):
                producer = TransactionalProducer(self._bootstrap, readers, tally, resources, f"{self._topic}-{index}", sources[0])
                processors.append(Processor(producer, tally))
            sources[0].on_batch = lambda batch, next_offset, _: processors[batch.partition % PROCESSORS].add(batch, next_offset)
        for reader in readers:
            reader.on_batch = self._deliver
        self._producers = [Producer(self._bootstrap, sources, tally, resources) for _ in range(PRODUCERS)]
        return [*(task for group in self._groups for task in group.tasks()), *(reader.commit_every(COMMIT_INTERVAL) for reader in readers),
                *(processor.run(COMMIT_INTERVAL * index / PROCESSORS, COMMIT_INTERVAL) for index, processor in enumerate(processors))]

    def _requests(self) -> Iterator[tuple[Producer, str, list[tuple[int, Template]]]]:
        """Loads all partitions equally, however they are spread over the leaders."""
        generator, choices, leaders = random.Random(0), templates(self._shape.value_bytes), self._producers[0].leaders
        rotations = {leader: itertools.cycle(led) for leader, led in leaders.items()}
        turns = [leader for _, leader in sorted((index / len(led), leader) for leader, led in leaders.items() for index in range(len(led)))]
        for producer, leader in zip(itertools.cycle(self._producers), itertools.cycle(turns)):
            count = min(self._shape.partitions_per_request, len(leaders[leader]))
            yield producer, leader, list(zip(itertools.islice(rotations[leader], count), generator.choices(choices, k=count), strict=True))

    async def _run_slice(self, tasks: asyncio.TaskGroup, requests: Iterator[tuple[Producer, str, list[tuple[int, Template]]]],
                         rate: float | None, seconds: float) -> Slice:
        request = next(requests)
        tally = self._tally = Tally()
        broker_cpu, generator_cpu = self._broker_cpu(), time.process_time()
        start = due = time.monotonic()
        while due < start + seconds:
            producer, leader, contents = request
            tasks.create_task(producer.send(leader, [Batch(partition, template, due) for partition, template in contents]))
            tally.records += sum(template.records for _, template in contents)
            self._undelivered += len(contents) * self._readers
            request = next(requests)
            if rate:
                due = start + tally.records / rate
                await asyncio.sleep(due - time.monotonic())
            else:
                await self._await_deliveries(self._shape.window * self._readers)
                due = time.monotonic()
        await self._await_deliveries(0)
        self._tally = Tally()
        return Slice(tally, time.monotonic() - start, self._broker_cpu() - broker_cpu, time.process_time() - generator_cpu)

    def _deliver(self, batch: Batch, _next_offset: int, now: float) -> None:
        self._tally.deliveries.append(Sample(batch.due, now - batch.due))
        self._undelivered -= 1
        self._progress.set()

    async def _await_deliveries(self, max_undelivered: int) -> None:
        while self._undelivered > max_undelivered:
            self._progress.clear()
            try:
                async with asyncio.timeout(RESPONSE_TIMEOUT):
                    await self._progress.wait()
            except TimeoutError:
                raise DeliveryError(f"{self._undelivered} deliveries are missing, and none has arrived for {RESPONSE_TIMEOUT} s") from None
