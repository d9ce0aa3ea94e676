"""PyIceberg as another user of the Iceberg sink's tables. Run it with the Python of the pyiceberg package.

  iceberg_peer.py read CATALOG_JSON TABLE     checks each file's metrics and partition, and prints the rows as JSON lines
  iceberg_peer.py meddle CATALOG_JSON TABLE   appends rows with the offset -1 and expires snapshots, until it is stopped
  iceberg_peer.py sample {} FILE              writes a Parquet file with dictionaries and several row groups

CATALOG_JSON has the properties of a REST catalog. With {}, TABLE is the location of a metadata file.
"""
import json
import struct
import sys
import time
from typing import Any

import pyarrow
import pyarrow.parquet
from pyiceberg.catalog.rest import RestCatalog
from pyiceberg.conversions import from_bytes
from pyiceberg.expressions import AlwaysTrue
from pyiceberg.io.pyarrow import ArrowScan
from pyiceberg.table import FileScanTask, StaticTable

KEPT_SNAPSHOTS = 1


def load(properties: dict[str, str], name: str) -> Any:
    return RestCatalog("lake", **properties).load_table(name) if properties else StaticTable.from_metadata(name)


def internal(column: Any) -> list[Any]:
    """Returns a column's values as Iceberg compares them."""
    if pyarrow.types.is_temporal(column.type):
        column = column.cast(pyarrow.int32() if pyarrow.types.is_date32(column.type) else pyarrow.int64())
    return list(column.to_pylist())


def read_bound(kind: Any, stored: bytes) -> Any:
    """A file from before a column's promotion has the bounds of the narrower type."""
    narrow = {"long": "<i", "double": "<f"}.get(str(kind))
    return struct.unpack(narrow, stored)[0] if narrow and len(stored) == 4 else from_bytes(kind, stored)


def audit(table: Any, file: Any, rows: Any) -> None:
    """Recomputes what a manifest says about a file's top-level columns."""
    assert file.record_count == rows.num_rows, f"{file.file_path}: wrong record count"
    for field in table.schema().fields:
        if not field.field_type.is_primitive or field.field_id not in file.value_counts:
            continue
        values, where = internal(rows[field.name]), f"{file.file_path}, column {field.name}"
        assert file.value_counts[field.field_id] == len(values), f"{where}: wrong value count"
        assert file.null_value_counts[field.field_id] == values.count(None), f"{where}: wrong null count"
        ordered = [value for value in values if value is not None and str(value) != "nan"]
        nans = (file.nan_value_counts or {}).get(field.field_id, 0)
        assert nans == len(values) - values.count(None) - len(ordered), f"{where}: wrong NaN count"
        if ordered and str(field.field_type) != "uuid":
            lower, upper = (bounds.get(field.field_id) for bounds in (file.lower_bounds, file.upper_bounds))
            assert read_bound(field.field_type, lower) <= min(ordered), f"{where}: wrong lower bound"
            assert upper is None or read_bound(field.field_type, upper) >= max(ordered), f"{where}: wrong upper bound"
    for index, part in enumerate(table.specs()[file.spec_id].fields):
        source = table.schema().find_field(part.source_id)
        found = set(map(part.transform.transform(source.field_type), internal(rows[source.name])))
        assert found == {file.partition[index]}, f"{file.file_path}: wrong value of the partition field {part.name}"


def read(table: Any) -> None:
    total = 0
    for task in table.scan().plan_files():
        scan = ArrowScan(table.metadata, table.io, table.schema(), AlwaysTrue())
        rows = scan.to_table([task])
        audit(table, task.file, scan.to_table([FileScanTask(task.file)]) if task.delete_files else rows)
        total += task.file.record_count
        print("\n".join(json.dumps(row, default=str, separators=(",", ":")) for row in rows.to_pylist()))
    assert int(table.current_snapshot().summary["total-records"]) == total, "wrong total-records"


def sample(path: str) -> None:
    schema = pyarrow.schema([pyarrow.field("id", pyarrow.int32(), metadata={"PARQUET:field_id": "1"}),
                             pyarrow.field("name", pyarrow.string(), metadata={"PARQUET:field_id": "2"})])
    rows = [{"id": number, "name": f"n{number // 40}" if number % 11 else None} for number in range(100_000)]
    pyarrow.parquet.write_table(pyarrow.Table.from_pylist(rows, schema), path, row_group_size=30_000, dictionary_pagesize_limit=50_000)


def meddle(properties: dict[str, str], name: str) -> None:
    while True:
        time.sleep(2)
        try:
            table = load(properties, name)
            table.append(pyarrow.Table.from_pylist([{"partition": -1, "offset": -1}], schema=table.schema().as_arrow()))
            old = sorted(table.snapshots(), key=lambda snapshot: snapshot.sequence_number)[:-KEPT_SNAPSHOTS]
            table.maintenance.expire_snapshots().by_ids([snapshot.snapshot_id for snapshot in old]).commit()
            print(f"appended a row, and expired {len(old)} snapshots", flush=True)
        except Exception as error:  # noqa: BLE001 - The sink wins commits, and the catalog is killed.
            print(repr(error)[:300], flush=True)


if __name__ == "__main__":
    if sys.argv[1] == "meddle":
        meddle(json.loads(sys.argv[2]), sys.argv[3])
    elif sys.argv[1] == "sample":
        sample(sys.argv[3])
    else:
        read(load(json.loads(sys.argv[2]), sys.argv[3]))
