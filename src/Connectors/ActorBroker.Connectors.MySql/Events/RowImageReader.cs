using System.Numerics;
using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Values;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Events;

/// <summary>Reads the rows of one table map, after checking the map against the table's definition.</summary>
internal sealed class RowImageReader
{
    private readonly StoredColumn[] stored;
    private readonly CellDecoder?[] decoders;
    private readonly int rowEnd;
    private readonly int jsonColumns;

    /// <exception cref="InvalidDataException">The table map contradicts the definition.</exception>
    public RowImageReader(TableConverter table, TableMap map, bool isMariaDb)
    {
        (Table, stored) = (table, map.Columns);
        var columns = table.Definition.Columns;
        rowEnd = columns.Select(static column => column.IsRowEnd).ToList().IndexOf(true);

        // MariaDB appends a period without declared columns, and then a hash for each long unique key.
        var hasHiddenPeriod = table.Definition.IsVersioned && rowEnd < 0;
        var known = columns.Count + (hasHiddenPeriod ? 2 : 0);
        rowEnd = hasHiddenPeriod ? known - 1 : rowEnd;
        if (stored.Length < known
            || !stored.Skip(known).All(extra => isMariaDb && table.Definition.HasUniqueKeys && extra.Type == StoredType.LongLong))
        {
            throw new InvalidDataException($"the binlog has {stored.Length} columns, but its definition has {known}");
        }

        decoders = new CellDecoder?[stored.Length];
        for (var index = 0; index < columns.Count; index++)
        {
            var isOtherName = map.Names is { } names && !columns[index].HasName(names[index]);
            if (isOtherName || (table.Columns[index] is { } column && (decoders[index] = column.Mapping.Bind(stored[index])) is null))
            {
                throw new InvalidDataException(
                    $"column {index + 1} is {columns[index].Name} {columns[index].TypeName}, "
                    + $"but the binlog has {map.Names?[index] ?? $"the type {stored[index].Type}"}");
            }
        }

        jsonColumns = stored.Count(static column => column.Type == StoredType.Json);
    }

    public TableConverter Table { get; }

    /// <summary>Reads the number of columns and the bitmaps of a row event, and returns whether the rows have all columns.</summary>
    public bool ReadIsComplete(ref PacketCursor header, int images)
    {
        if (header.Packed() != stored.Length)
        {
            throw new InvalidDataException("A row event and its table map have different numbers of columns.");
        }

        var isComplete = true;
        for (var image = 0; image < images; image++)
        {
            var present = header.Take((stored.Length + 7) / 8);
            for (var at = 0; at < present.Length; at++)
            {
                isComplete &= BitOperations.TrailingZeroCount(~present[at]) >= Math.Min(8, stored.Length - (8 * at));
            }
        }

        return isComplete;
    }

    /// <summary>Returns a row, or null if it is an old version in a system-versioned table.</summary>
    /// <param name="before">The old row, if this is the new row of a partial update.</param>
    public object?[]? Read(ref PacketCursor cursor, ref Exception? failure, object?[]? before = null)
    {
        var changed = before is not null && (cursor.Packed() & 1) != 0 ? cursor.Take((jsonColumns + 7) / 8) : [];
        var nulls = cursor.Take((stored.Length + 7) / 8);
        var (row, json, isCurrent) = (new object?[Table.Columns.Length], -1, true);
        for (var index = 0; index < stored.Length; index++)
        {
            var isPartial = !changed.IsEmpty && stored[index].Type == StoredType.Json && IsSet(changed, ++json);
            if (IsSet(nulls, index))
            {
                continue;
            }

            var bytes = stored[index].Slice(ref cursor);

            // A current row ends at the largest TIMESTAMP, which MariaDB 11.5 has raised.
            isCurrent &= index != rowEnd || bytes is [0x7F or 0xFF, 0xFF, 0xFF, 0xFF, ..];
            if (decoders[index] is { } decoder)
            {
                row[index] = isPartial
                    ? PartialJson.Apply(before![index] as string ?? "null", bytes)
                    : Table.Columns[index]!.Convert(decoder, bytes, ref failure);
            }
        }

        return isCurrent ? row : null;
    }

    private static bool IsSet(ReadOnlySpan<byte> bitmap, int index) => (bitmap[index >> 3] & (1 << (index & 7))) != 0;
}
