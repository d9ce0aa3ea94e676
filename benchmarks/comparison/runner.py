"""Runs the steps, alternating between the systems. A failure costs only the turn in which it happens."""
import copy
import os
import shutil
import signal
import sys
import time
import traceback
from argparse import Namespace
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext, redirect_stdout

from . import environment, jit, other_brokers, page, results
from .clusters import ComparedCluster, rest_disk
from .plan import Stage, Step
from .results import OURS, THEIRS, Section
from .warm_up import warm_up

PORTS_PER_SYSTEM = 400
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
        for system in list(systems):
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
        with environment.noting_steal_time(section), self._noting_compilation(section) if is_warm else nullcontext():
            for round_number in range(1, 2 if step.once else self._options.rounds + 1):
                for system in list(systems):
                    self._log(f"{step.section}: {step.measure.__name__}, {stage.nodes} node(s), round {round_number}, {system}")
                    try:
                        self._run_turn(step, system)
                    except Exception as error:  # noqa: BLE001
                        self._report(section, system, error)
                        if isinstance(error, TurnTimeout | TimeoutError) or not self._clusters[system].is_complete:
                            systems.remove(system)
        section.errors.remove(UNFINISHED)

    @contextmanager
    def _noting_compilation(self, section: Section) -> Iterator[None]:
        before = jit.CpuTime.of(self._clusters[THEIRS])
        yield
        share = jit.CpuTime.of(self._clusters[THEIRS]).since(before).compiler_share
        section.compiling = max(section.compiling, round(share, 3))
        self._log(f"the JIT compiler used {share:.0%} of Kafka's CPU time in this step")

    def _compare_with_other_broker(self, name: str) -> None:
        section = self._sections[name]
        self._log(f"{name}: starting and warming up")
        try:
            with environment.noting_steal_time(section), redirect_stdout(sys.stderr):
                for system, figures in other_brokers.COMPARISONS[name](self._options):
                    self._log(f"{name}: measured {system}")
                    section.add(system, figures)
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
            self._clusters[system] = ComparedCluster(self._launchers[system], stage.nodes, port, for_load=stage.for_load)
            self._clusters[system].start()
            self._clusters[system].await_brokers()
        cluster = self._clusters[system]
        if system == THEIRS:
            self._sections[step.section].kafka = environment.kafka_version(cluster.pid())
        if stage.for_load and step.needs_warm_up and not cluster.is_warm:
            self._log(f"warming up {system}")
            warm_up(cluster, self._options)

    def _run_turn(self, step: Step, system: str) -> None:
        os.sync()
        seconds = 210 + 15 * self._options.seconds + (40 * self._options.failovers if step.section == "failover" else 0)
        if step.is_warm_up:
            seconds += jit.MAX_EXTENSION * max(self._options.warm, self._options.warm_ours) * self._clusters[system].nodes
        with time_limit(seconds):
            figures = step.measure(self._clusters[system], self._options)
        self._sections[step.section].add(system, figures)
        if step.triggers_retention and not self._options.quick:
            self._clusters[system].settle()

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
