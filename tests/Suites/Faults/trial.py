"""Runs one scenario on a new cluster."""
import shutil
import tempfile
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from random import Random

from cluster import Cluster, peers_of
from waiting import Failure


@dataclass(frozen=True)
class Trial:
    cluster: Cluster
    random: Random
    is_short: bool

    def choose_node(self, is_controller: bool) -> int:
        """Returns the active controller, or one of the other voters."""
        controller, choice = self.cluster.active_controller(), self.random.randrange(2)
        return controller if is_controller else peers_of(controller)[choice]

    def note(self, text: str) -> None:
        """Records a step in steps.log, next to the nodes' logs."""
        with (self.cluster.directory / "steps.log").open("a") as file:
            print(text, file=file)


@dataclass(frozen=True)
class Scenario:
    name: str
    steps: Callable[[Trial], None]
    settings: Mapping[str, object] = field(default_factory=dict)
    in_short_run: bool = False

    def run(self, program: str, seed: int, is_short: bool, evidence: Path) -> str | None:
        """Returns the failure, or None. After a failure, `evidence` has the nodes' logs and directories."""
        shutil.rmtree(evidence, ignore_errors=True)
        with tempfile.TemporaryDirectory(prefix="faults.") as directory:
            cluster = Cluster(Path(directory), program, self.settings)
            try:
                cluster.launch()
                self.steps(Trial(cluster, Random(f"{seed} {self.name}"), is_short))
                return None
            except Failure as error:
                failure = str(error)
            finally:
                cluster.close()
            shutil.copytree(directory, evidence, ignore=shutil.ignore_patterns(".actorbroker_status", ".actorbroker_reserve", "faults"))
            return failure
