"""Apache Kafka itself: nodes of it in a directory, and its tools."""
import os, shutil, socket, tempfile

from checks import ACCESS, BOOTSTRAP, await_condition, expect
from free_port import free_port
from launcher import Launcher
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


class Kafka(Launcher):
    """A new cluster of Apache Kafka, or one that starts with the log directories that stand in `dir`."""

    def __init__(self, nodes=1, settings=None):
        port = free_port(*range(1, nodes), *range(CONTROLLERS, CONTROLLERS + nodes))
        super().__init__(tempfile.mkdtemp(prefix="interop-kafka."), port, nodes, settings or {}, script=KAFKA + "/cluster")

    def __enter__(self):
        return self

    def start(self):
        super().start()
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

    def __exit__(self, *_):
        self.stop()
        shutil.rmtree(self.dir, ignore_errors=True)
