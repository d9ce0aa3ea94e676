"""Runs the steps, alternating between the systems. A failure costs at most the step in which it happens."""
import copy
import os
import shutil
import signal
import sys
import time
import traceback
from argparse import Namespace
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext, redirect_stdout
from functools import partial

from elections import ElectionWatch

from . import environment, jit, other_brokers, page, results
from .clusters import ComparedCluster, rest_disk
from .plan import Stage, Step
from .repeats import MAX_PER_STEP, RepeatRule, SystemLost
from .results import OURS, PREVIOUS, THEIRS, Figures, Section
from .warm_up import warm_up

PORTS_PER_SYSTEM = 400
RETENTION_CHECK_SECONDS = {1: 1, 3: 5}  # By cluster size. Three nodes write less, and are also measured while idle.
NEWER_THAN_PREVIOUS = ("cluster.membership.removal-timeout=",)  # The last release rejects these settings.
UNFINISHED = "the run stopped early"


class TurnTimeout(Exception):
    """Not a TimeoutError, which the retry loops of a measure would swallow."""


@contextmanager
def time_limit(seconds: float) -> Iterator[None]:
    def expire(*_: object) -> None:
        raise TurnTimeout(f"no result within {seconds:.0f} s")

    signal.signal(signal.SIGALRM, expire)
    signal.alarm(round(seconds))
    try:
        yield
    finally:
        signal.alarm(0)


class Runner:
    def __init__(self, options: Namespace, launchers: dict[str, str], sections: dict[str, Section]) -> None:
        self._options, self._launchers, self._sections = options, launchers, sections
        self._clusters: dict[str, ComparedCluster] = {}
        self._unavailable: set[str] = set()
        self._directories: list[str] = []
        self._rule = RepeatRule()
        self._started = time.monotonic()

    def run(self, stages: list[Stage], names: list[str]) -> None:
        """Replaces the named sections, and publishes them after every step."""
        empty = environment.empty_section(self._options)
        self._sections.update({name: copy.deepcopy(empty) for name in names})
        selected = [(stage, [step for step in stage.steps if step.section in names]) for stage in stages]
        for _, steps in selected:
            for step in steps:
                self._sections[step.section].errors.append(UNFINISHED)
        others = [name for name in other_brokers.COMPARISONS if name in names]
        for name in others:
            self._sections[name].errors.append(UNFINISHED)
        for stage, steps in selected:
            self._unavailable.clear()
            try:
                for index, step in enumerate(steps):
                    self._stop(set(self._clusters) - {system for later in steps[index:] for system in later.systems})
                    self._run_step(stage, step)
                    self.publish()
            finally:
                self._stop(set(self._clusters))
        for name in others:
            self._compare_with_other_broker(name)
            self.publish()
        self._log("all steps have run")

    def publish(self) -> None:
        """Saves the results so far, and rewrites the page."""
        results.save(self._options.into, self._sections)
        page.write(self._options.into, self._sections)

    def close(self) -> None:
        """Deletes the nodes' data. Deleting tens of thousands of files between the stages would delay and disturb them."""
        for directory in self._directories:
            shutil.rmtree(directory, ignore_errors=True)

    def _run_step(self, stage: Stage, step: Step) -> None:
        section, systems = self._sections[step.section], [system for system in step.systems if system in self._launchers]
        for system in sorted(systems, key=lambda one: one == THEIRS):  # Kafka is measured directly after its warm-up.
            try:
                self._prepare(stage, step, system)
            except Exception as error:  # noqa: BLE001
                self._report(section, system, error)
                self._unavailable.add(system)
                self._stop({system})
                systems.remove(system)
        if step.needs_rested_disk:
            rest_disk(self._options)
        is_warm = THEIRS in systems and stage.for_load and not step.once
        is_watched = stage.nodes > 1 and not step.once and not step.causes_elections
        watches = {system: ElectionWatch(self._clusters[system].address()) for system in systems if is_watched}
        with self._noting_compilation(section) if is_warm else nullcontext():
            self._rule.run(section, {system: partial(self._run_turn, step, system) for system in systems},
                           1 if step.once else self._options.rounds, max_repeats=0 if step.once else MAX_PER_STEP,
                           elections=lambda: [system for system, watch in watches.items() if watch.poll()])
        section.errors.remove(UNFINISHED)

    @contextmanager
    def _noting_compilation(self, section: Section) -> Iterator[None]:
        before = jit.CpuTime.of(self._clusters[THEIRS])
        yield
        share = jit.CpuTime.of(self._clusters[THEIRS]).since(before).compiler_share
        section.compiling = max(section.compiling, round(share, 3))
        self._log(f"the JIT compiler used {share:.0%} of Kafka's CPU time in this step")

    def _compare_with_other_broker(self, name: str) -> None:
        def run_turn(system: str, turn: Callable[[], Figures]) -> Figures:
            self._log(f"{name}: round {self._rule.round}, {system}")
            os.sync()
            with time_limit(210 + 2 * self._options.warm_ours):
                return turn()

        section = self._sections[name]
        self._log(f"{name}: starting and warming up")
        try:
            with redirect_stdout(sys.stderr):
                for turns, rounds in other_brokers.COMPARISONS[name](self._options):
                    self._rule.run(section, {system: partial(run_turn, system, turn) for system, turn in turns.items()}, rounds)
        except Exception as error:  # noqa: BLE001
            self._report(section, name, error)
        section.errors.remove(UNFINISHED)

    def _prepare(self, stage: Stage, step: Step, system: str) -> None:
        """Reuses the system's cluster. A cluster that has lost a node is replaced, because a restarted node would be cold."""
        if system in self._unavailable:
            raise RuntimeError("the cluster failed to start or to warm up")
        if system in self._clusters and not self._clusters[system].is_complete:
            self._stop({system})
        if system not in self._clusters:
            self._log(f"starting {stage.nodes} node(s) of {system}")
            port = self._options.port + (PORTS_PER_SYSTEM if system == OURS else 0)
            self._clusters[system] = ComparedCluster(self._launchers[system], stage.nodes, port, for_load=stage.for_load,
                                                     retention_check_seconds=RETENTION_CHECK_SECONDS[stage.nodes])
            if stage.is_secured:
                self._clusters[system].secure()
            if system == PREVIOUS:
                self._clusters[system].env = os.environ | {"ACTORBROKER": self._options.previous}
                self._clusters[system].settings = [setting for setting in self._clusters[system].settings
                                                   if not setting.startswith(NEWER_THAN_PREVIOUS)]
            self._clusters[system].start()
            self._clusters[system].await_brokers()
        cluster = self._clusters[system]
        if system == THEIRS:
            self._sections[step.section].kafka = environment.kafka_version(cluster.pid())
        if stage.for_load and cluster.warm_ups < step.warm_ups:
            self._log(f"warming up {system}")
            warm_up(cluster, self._options, step.warm_ups)

    def _run_turn(self, step: Step, system: str) -> Figures:
        cluster = self._clusters[system]
        self._log(f"{step.section}: {step.measure.__name__}, {cluster.nodes} node(s), round {self._rule.round}, {system}")
        os.sync()
        seconds = 210 + 15 * self._options.seconds + (40 * self._options.failovers if step.section == "failover" else 0)
        if step.is_warm_up:
            seconds += 1.5 * jit.MAX_EXTENSION * max(self._options.warm, self._options.warm_ours) * cluster.nodes
        try:
            with time_limit(seconds + step.idle_seconds):
                figures = step.measure(cluster, Namespace(**vars(self._options), round=self._rule.round))
        except Exception as error:
            print(cluster.log_tails(), file=sys.stderr)
            if isinstance(error, TurnTimeout) or not cluster.is_complete:
                raise SystemLost from error
            cluster.settle()
            raise
        if step.triggers_retention and not self._options.quick:
            cluster.settle()
        return figures

    def _report(self, section: Section, system: str, error: Exception) -> None:
        traceback.print_exception(error)
        if system in self._clusters:
            print(self._clusters[system].log_tails(), file=sys.stderr)
        section.errors.append(f"a turn of {system} failed with {type(error).__name__}")

    def _stop(self, systems: set[str]) -> None:
        for system in systems & set(self._clusters):
            cluster = self._clusters.pop(system)
            self._directories.append(cluster.dir)
            cluster.stop()

    def _log(self, message: str) -> None:
        print(f"{time.monotonic() - self._started:5.0f} s  {message}", file=sys.stderr, flush=True)
