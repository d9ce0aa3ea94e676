"""Generates the migrations: each change from one type to a wider one and back, and the changes of a table's columns."""
import itertools
import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from mongo_wire import Int64

# Each type has a value that the types before it cannot hold. The names are MySQL's.
LADDERS = [
    [("smallint", "-7"), ("int", "70000"), ("bigint", "9007199254740993"), ("decimal(22,2)", "19.49"),
     ("decimal(30,6)", "12345678901234567.000001"), ("varchar(40)", "007")],
    [("boolean", "1"), ("int", "2")],
    [("int", "16777217"), ("double", "2.5")],
    [("float", "1.5"), ("double", "0.1234567890123")],
    [("date", "2024-05-06"), ("datetime(0)", "2024-05-06 17:30:01"), ("datetime(3)", "2024-05-06 17:30:01.25"),
     ("datetime(6)", "2024-05-06 17:30:01.000001")],
    [("time(0)", "17:30:01"), ("time(6)", "17:30:01.000001")],
    [("varchar(3)", "abc"), ("text", "a longer text")],
]


@dataclass
class Migration:
    """A table (id, a, COLUMN), a row before the change, and a row after it."""

    name: str
    column: str
    before: dict[str, Any]
    change: str
    after: dict[str, Any]
    #: Whether the older row gets a value that no change event has, so that only a repair can copy it.
    rewrites: bool = False


def sql_migrations(is_postgres: bool) -> Iterator[Migration]:
    def spell(kind: str) -> str:
        return {"double": "float8", "float": "real"}.get(kind, kind.replace("datetime", "timestamp")) if is_postgres else kind

    def retype(column: str, kind: str) -> str:
        return f"ALTER {column} TYPE {spell(kind)} USING {column}::{spell(kind)}" if is_postgres else f"MODIFY {column} {kind}"

    def convert(old: str, first: str, new: str, second: str) -> Migration:
        return Migration(re.sub(r"\W", "", f"{old}_to_{new}"), f"v {spell(old)}", {"v": first}, retype("v", new), {"v": second})

    for ladder in LADDERS:
        for (old, first), (new, second) in itertools.combinations(ladder, 2):
            yield convert(old, first, new, second)
        for (new, value), (old, _) in itertools.pairwise(ladder):
            yield convert(old, value, new, value)
    one, two = {"v": "5"}, {"v": "6", "w": "8"}
    yield Migration("wider_key", "v int", one, retype("id", "bigint"), {"id": "5000000000", "v": "6"})
    yield Migration("add_optional", "v int", one, "ADD w int", two)
    yield Migration("add_default", "v int", one, "ADD w int NOT NULL DEFAULT 7", two, rewrites=True)
    yield Migration("null_with_default", "v int DEFAULT 10", {"v": None}, "ALTER v SET DEFAULT 11", {"v": None})
    yield Migration("allow_null", "v int NOT NULL", one, "ALTER v DROP NOT NULL" if is_postgres else "MODIFY v int NULL", {"v": None})
    yield Migration("drop_required", "v int NOT NULL", one, "DROP v", {})
    yield Migration("rename_required", "v int NOT NULL DEFAULT 3", one, "RENAME COLUMN v TO w", {"w": "8"}, rewrites=True)
    yield Migration("drop_and_add", "v int", one, "DROP v, ADD w int", {"w": "8"})
    if not is_postgres:
        yield Migration("add_required", "v int", one, "ADD w int NOT NULL", two, rewrites=True)
        yield Migration("long_time", "v time", {"v": "01:00:00"}, "COMMENT 'hours'", {"v": "100:00:00"})
        yield Migration("modify_bool", "v bool NOT NULL", {"v": "1"}, "MODIFY v bool NULL", {"v": "0"})


def document_migrations() -> Iterator[Migration]:
    values = {"bool": True, "int": 10, "long": Int64(9007199254740993), "double": 2.5, "string": "007"}
    for old, new in itertools.permutations(values, 2):
        yield Migration(f"{old}_to_{new}", "", {"v": values[old]}, "", {"v": values[new]})
    yield Migration("add_field", "", {"v": 5}, "", {"v": 6, "w": 8})
    yield Migration("unset_field", "", {"v": 5}, "$unset", {"v": 6})
