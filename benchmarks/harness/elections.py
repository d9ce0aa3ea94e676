"""Detects elections by their epochs, so that a leader that loses and regains its role is noticed too."""
import importlib
import struct

import wire

flexible = importlib.import_module("transactional_load")  # The module is untyped.

DESCRIBE_QUORUM = 55
CONTROLLER = "the controller"


def read_epochs(address: str) -> dict[str, int]:
    """Returns the leader epochs of the controller and of every partition."""
    query = b"\2" + flexible.compact("__cluster_metadata") + b"\2" + struct.pack(">i", 0) + b"\0\0\0"
    with wire.connect(address, 30) as connection:
        quorum = flexible.call(connection, DESCRIBE_QUORUM, 0, query)
        response = wire.call(connection, wire.METADATA, 7, struct.pack(">ib", -1, 0))
    if error := quorum.take("h"):
        raise RuntimeError(f"Failed to describe the quorum: error {error}")
    quorum.slice(quorum.take("xb") - 1)  # the topic's name
    epochs = {CONTROLLER: quorum.take("11xi")}
    response.take("i")
    response.array(lambda: (response.take("i"), response.str(), response.take("i"), response.str()))  # the brokers
    response.str()  # the cluster id
    for _ in range(response.take("4xi")):
        _error, topic = response.take("h"), response.str()
        for _ in range(response.take("xi")):
            partition, epoch = response.take("2xi4xi")
            epochs[f"{topic}-{partition}"] = epoch
            for _list in ("replicas", "in sync", "offline"):
                response.slice(4 * response.take("i"))
    return epochs


class ElectionWatch:
    def __init__(self, address: str) -> None:
        self._address = address
        self._epochs: dict[str, int] = {}
        self.poll()

    def poll(self) -> list[str]:
        """Returns what has had an election since the last call. A cluster that cannot respond has lost its controller."""
        earlier = self._epochs
        try:
            self._epochs = read_epochs(self._address)
        except (OSError, RuntimeError):
            return [CONTROLLER]
        return [name for name, epoch in self._epochs.items() if epoch != earlier.get(name, epoch)]
