"""The ways in which a converted message may differ from RabbitMQ's. Each text is a sentence of docs/reference/conversions.md."""
import re
from typing import NamedTuple


class Found(NamedTuple):
    sender: str
    receiver: str
    sent: dict
    name: str
    their_message: dict
    our_message: dict

    @property
    def theirs(self):
        return self.their_message.get(self.name)

    @property
    def ours(self):
        return self.our_message.get(self.name)

    @property
    def is_added(self):
        return self.theirs is None

    def is_between(self, senders, receivers):
        return self.sender in senders.split() and self.receiver in receivers.split()


def is_also_property(found):
    annotation = found.our_message.get(found.name.replace("property", "annotation"))
    return found.is_between("amqp091 stomp", "amqp10") and found.name.startswith("property x-") and found.ours == annotation


def is_extra_annotation(found):
    source = {"annotation x-opt-partition-key": "annotation x-routing-key", "annotation x-basic-app-id": "group_id"}.get(found.name)
    return found.is_added and source is not None and found.ours == found.their_message[source]


def counts_omitted(found):
    headers = found.sent.get("properties", {}).get("headers", {}) if found.sender == "amqp091" else {}
    count = sum(name.startswith("h") and field.letter in "AF" for name, field in headers.items())
    return found.name == "annotation x-omitted-headers" and found.ours == f"int:{count}"


def is_plain_body(found):
    body = found.sent.get("body")
    if not found.is_between("amqp10", "amqp091 stomp") or found.sent.get("inferred") or not isinstance(body, (str, bytes)):
        return False
    return (found.ours == repr(body.encode() if isinstance(body, str) else body) if found.name == "body"
            else found.name in ("type", "header type") and found.theirs == "'amqp-1.0'")


def is_long_text(found):
    return found.receiver == "amqp10" and re.sub(r"bytes:b(\\*'(long)+)", r"str:\1", found.theirs or "") == found.ours


def keeps_binary(found):
    return found.is_between("amqp10", "amqp091") and found.ours is not None and found.ours.replace("x:b'", "S:b'") == found.theirs


def is_more_for_stomp(found):
    return found.is_between("amqp091 amqp10", "stomp") and found.is_added and re.fullmatch(r"header (.*h\d|CC|x-.*-id)", found.name)


def is_transient(found):
    return found.name == "header persistent" and (found.theirs, found.ours) == ("'1'", None)


def is_frame_length(found):
    return found.sender == "stomp" and found.name in ("header content-length", "property content-length") and found.ours is None


def is_address_already(found):
    return found.name == "reply_to" and found.ours == f"str:{found.sent.get('headers', {}).get('reply-to')!r}" and "'/queue/" in found.ours


ALL = {
    "A simple header whose name starts with `x-` is an application property too": is_also_property,
    "get the annotations `x-opt-partition-key` and `x-basic-app-id`": is_extra_annotation,
    "`x-omitted-headers` counts what is left out": counts_omitted,
    "A string or binary value is a plain body": is_plain_body,
    "A string stays a string, however long it is": is_long_text,
    "Binary stays a byte array": keeps_binary,
    "STOMP's receivers get headers of all types": is_more_for_stomp,
    "A transient message has no `persistent` header in STOMP": is_transient,
    "STOMP's `content-length` belongs to the frame": is_frame_length,
    "A `reply_to` that starts with a slash is an address already": is_address_already,
}


def explain(found):
    return next((text for text, applies in ALL.items() if applies(found)), None)
