"""The object stores that a suite can run on. Azurite has the methods of S3, and listens on 127.0.0.1 without telemetry."""
import base64
import hmac
import os
import signal
from collections.abc import Iterator, Mapping
from pathlib import Path
from urllib.parse import quote, urlencode
from xml.etree import ElementTree

from fault_servers import S3, Process, new_port, request


class Azurite(Process):
    ACCOUNT, KEY, BUCKET = "tests", "dGVzdC1zZWNyZXQ=", S3.BUCKET

    def __init__(self, directory: Path) -> None:
        self.port = new_port()
        program = Path(os.environ.get("CONNECTOR_SERVERS", "/var/tmp/actorbroker-servers")) / "azurite/node_modules/.bin/azurite-blob"
        super().__init__(directory, "azurite", [
            str(program), "--blobHost", "127.0.0.1", "--blobPort", str(self.port), "--location", str(directory / "azurite"),
            "--disableTelemetry", "--silent",
        ], env={"PATH": os.environ["PATH"], "AZURITE_ACCOUNTS": f"{self.ACCOUNT}:{self.KEY}"})

    def is_ready(self) -> bool:
        return bool(self.call("GET", "/", {"comp": "list"}))

    def stop(self) -> None:
        """Azurite saves its catalog only every few seconds, so a kill would lose blobs that it has acknowledged."""
        self.kill(signal.SIGTERM)

    def create_bucket(self) -> None:
        self.call("PUT", f"/{self.BUCKET}", {"restype": "container"})

    def has_uploads(self) -> bool:
        return list(self.list_objects(include="uncommittedblobs")) != list(self.list_objects())

    def node_settings(self, section: str, prefix: str, port: int | None = None) -> dict[str, str]:
        return {f"{section}.store": f"azure://{self.BUCKET}/{prefix}", f"{section}.azure.account-name": self.ACCOUNT,
                f"{section}.azure.account-key": self.KEY,
                f"{section}.azure.endpoint": f"http://127.0.0.1:{port or self.port}/{self.ACCOUNT}"}

    def sink_settings(self) -> dict[str, str]:
        return {"connector.class": "io.confluent.connect.azure.blob.AzureBlobStorageSinkConnector", "azblob.container.name": self.BUCKET,
                "store.url": f"http://127.0.0.1:{self.port}/{self.ACCOUNT}", "azblob.account.name": self.ACCOUNT,
                "azblob.account.key": self.KEY, "format.class": "io.confluent.connect.azure.blob.format.json.JsonFormat"}

    def list_objects(self, **options: str) -> Iterator[str]:
        query = {"restype": "container", "comp": "list", "prefix": "topics/"} | options
        while query.get("marker") != "":
            page = ElementTree.fromstring(self.call("GET", f"/{self.BUCKET}", query))
            yield from (name.text or "" for name in page.findall("Blobs/Blob/Name"))
            query["marker"] = page.findtext("NextMarker", "")

    def call(self, method: str, path: str, query: Mapping[str, str] | None = None) -> bytes:
        """Sends a request without a body, with a shared access signature for the account."""
        grant = {"sp": "rwdlc", "ss": "b", "srt": "sco", "st": "", "se": "2999-01-01", "sip": "", "spr": "", "sv": "2020-02-10"}
        signature = hmac.digest(base64.b64decode(self.KEY), "\n".join([self.ACCOUNT, *grant.values(), ""]).encode(), "sha256")
        token = {name: value for name, value in grant.items() if value} | {"sig": base64.b64encode(signature).decode()}
        return request(self.port, method, f"/{self.ACCOUNT}{quote(path)}?{urlencode(token | dict(query or {}))}")


STORES = {"s3": S3, "azure": Azurite}
