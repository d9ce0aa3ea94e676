"""Apache Kafka itself (../shared/peers/kafka): nodes of it in a directory, and its tools."""
import os, shutil, socket, subprocess, tempfile

from checks import ACCESS, BOOTSTRAP, await_condition, expect
from free_port import free_port
from tools import KAFKA, Tools

TOOLS = Tools()
CONTROLLERS = 101  # how far above the first node's port the launcher puts those of the controllers


def tool(bootstrap, name, *arguments, text="", seconds=180):
    code, output = TOOLS.call(name, ["--bootstrap-server", bootstrap, *(ACCESS if bootstrap == BOOTSTRAP else []), *arguments], text, seconds)
    expect(code == 0, "%s %s: exit %s: %s" % (name, " ".join(arguments), code, output[-400:]))
    return output


def listens(port):
    with socket.socket() as s:
        return s.connect_ex(("127.0.0.1", port)) == 0


class Kafka:
    """A new cluster of Apache Kafka, or one that starts with the log directories that stand in `dir`."""

    def __init__(self, nodes=1, settings=None):
        self.nodes, self.settings = nodes, settings or {}

    def __enter__(self):
        self.dir = tempfile.mkdtemp(prefix="interop-kafka.")
        self.port = free_port(*range(1, self.nodes), *range(CONTROLLERS, CONTROLLERS + self.nodes))
        self.bootstrap = ",".join("127.0.0.1:%d" % (self.port + i) for i in range(self.nodes))
        return self

    def data(self, node=1):
        return os.path.join(self.dir, "data-%d" % node)

    def start(self):
        sets = [word for name, value in self.settings.items() for word in ("--set", "%s=%s" % (name, value))]
        subprocess.run([KAFKA + "/cluster", "start", "--dir", self.dir, "--port", str(self.port), "--nodes", str(self.nodes), *sets], stdout=subprocess.DEVNULL, check=True)
        for node in range(1, self.nodes + 1):
            await_condition(lambda: self.serves(node), "Kafka listens", seconds=120)

    def serves(self, node):
        """Whether it listens yet; one that has ended never will."""
        if not self.runs(node):
            raise AssertionError("Kafka ended at its start: " + open(os.path.join(self.dir, "%d.log" % node)).read()[-1000:])
        return listens(self.port + node - 1)

    def runs(self, node):
        try:
            with open("/proc/%s/cmdline" % open(os.path.join(self.dir, "%d.pid" % node)).read().strip()) as command:
                return command.read() != ""  # that of a process that nobody has waited for is empty
        except FileNotFoundError:
            return False

    def stop(self):
        subprocess.run([KAFKA + "/cluster", "stop", "--dir", self.dir], stdout=subprocess.DEVNULL, check=True)

    def __exit__(self, *_):
        self.stop()
        shutil.rmtree(self.dir, ignore_errors=True)
