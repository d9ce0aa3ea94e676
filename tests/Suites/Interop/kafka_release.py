"""The Apache Kafka releases in ../shared/peers."""
import functools
import os
import re
import subprocess
from dataclasses import dataclass

LATEST, PREVIOUS = "4.4", "4.3"
FOLDERS = {LATEST: "kafka-4.4", PREVIOUS: "kafka"}


@dataclass(frozen=True)
class KafkaRelease:
    peers: str
    version: str

    @staticmethod
    def selected() -> "KafkaRelease":
        """Returns the release that suite.py chose for this client."""
        return KafkaRelease(os.path.dirname(os.environ["INTEROP_KAFKA"]), os.environ["INTEROP_KAFKA_VERSION"])

    @property
    def home(self) -> str:
        return os.path.join(self.peers, FOLDERS[self.version])

    @property
    def exists(self) -> bool:
        return os.path.isdir(os.path.join(self.home, "libs"))

    @functools.cached_property
    def classpath(self) -> str:
        script = os.path.join(self.home, "classpath")
        return subprocess.check_output([script], text=True).strip() if os.path.exists(script) else os.path.join(self.home, "libs", "*")

    def java(self, *more_classpath: str) -> list[str]:
        """Returns the command that starts a JVM with Kafka's jars, tuned for a short run."""
        logging = os.path.join(self.peers, FOLDERS[PREVIOUS], "log4j2-tool.properties")
        return ["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", f"-Dlog4j2.configurationFile={logging}",
                "-cp", ":".join([self.classpath, *more_classpath])]

    def tool_classes(self) -> dict[str, str]:
        """Returns the main class of each tool, from the script that starts them."""
        with open(os.path.join(self.peers, FOLDERS[PREVIOUS], "tool")) as file:
            classes = dict(re.findall(r"\[([\w-]+)\]=([\w.]+)", file.read().replace("$t", "org.apache.kafka.tools")))
        return classes if self.version == PREVIOUS else {**classes, "configs": "org.apache.kafka.tools.ConfigCommand"}
