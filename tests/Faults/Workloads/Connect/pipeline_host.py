"""Runs a pipeline for PipelineWorkload:  NAME DIRECTORY short|long KAFKA_PORT:HTTP_PORT...

Each line of input is a JSON array with a command and its arguments. The response is a JSON object with a result, a stall or an anomaly."""
import contextlib
import importlib
import json
import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(TESTS / "Harness"), str(TESTS / "Suites" / "Connectors")]
from fault_pipeline import Anomaly, Broker, Cluster, Pipeline, restart
from fault_servers import S3, TRANSIENT


class Host:
    def __init__(self, name, cluster):
        importlib.import_module(f"pipelines.{name}")
        pipeline_class, = Pipeline.__subclasses__()
        self.cluster, self.pipeline = cluster, pipeline_class(cluster)
        self.servers = [*([cluster.s3] if cluster.s3 else []), *self.pipeline.servers]

    def start(self):
        restart(*self.servers)
        if self.cluster.s3:
            self.cluster.s3.call("PUT", f"/{S3.BUCKET}")
        self.pipeline.prepare()
        for name, config in self.pipeline.connectors().items():
            self.cluster.configure(name, config)
        return {"tasks": self.pipeline.tasks, "connectors": list(self.pipeline.connectors()), "faults": list(self.pipeline.faults())}

    def inject(self, fault):
        self.pipeline.faults()[fault]()

    def check(self):
        """Returns the problems of each check."""
        results = {"no server has exited by itself": [server.name for server in self.servers if not server.is_running]}
        results |= self.verify("under load")
        self.pipeline.stop_load()
        self.pipeline.wait_for_flow()
        self.pipeline.check(results.__setitem__)
        return results | self.verify("after the load")

    def verify(self, when):
        results = {}
        for number, arguments in enumerate(self.pipeline.verifications(), 1):
            code, result = self.cluster.verify(arguments)
            rows = sum(comparison["rows"] for comparison in result.get("comparisons", []))
            results[f"verification {number} of {arguments[0]} {when}"] = [] if code == 0 and rows > 0 else [code, result]
        return results

    def close(self):
        self.pipeline.stop_load()
        for server in reversed(self.servers):
            server.close()


def serve(name, directory, length, *brokers):
    responses, sys.stdout = sys.stdout, sys.stderr
    Path(directory).mkdir()
    cluster = Cluster(Path(directory), [Broker(*map(int, ports.split(":"))) for ports in brokers], is_short=length == "short")
    with contextlib.closing(Host(name, cluster)) as host:
        commands = {"start": host.start, "wait-for-flow": host.pipeline.wait_for_flow, "inject": host.inject, "check": host.check}
        for line in sys.stdin:
            command, *arguments = json.loads(line)
            try:
                response = {"result": commands[command](*arguments)}
            except Anomaly as error:
                response = {"anomaly": str(error)}
            except (*TRANSIENT, RuntimeError) as error:
                response = {"stall": str(error)}
            print(json.dumps(response, default=str), file=responses, flush=True)


if __name__ == "__main__":
    serve(*sys.argv[1:])
