using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Binlog;

/// <summary>Finds the columns that an update event changes. It compares the stored bytes, so the table need not be captured.</summary>
internal static class UpdatedColumns
{
    /// <summary>Returns for each column whether a value other than NULL was replaced, or null if the rows cannot be compared.</summary>
    /// <param name="map">The body of the table map.</param>
    public static bool[]? Find(byte[] map, in BinlogEvent update)
    {
        try
        {
            var header = new PacketCursor(map);
            TableMap.ReadName(ref header);
            var columns = TableMap.Read(ref header).Columns;
            var cursor = new PacketCursor(update.Body.Span);
            cursor.Take(TableMap.IdBytes + 2);
            cursor.Take(update.Type is BinlogEventType.UpdateRows or BinlogEventType.PartialUpdateRows ? cursor.UInt16() - 2 : 0);
            cursor.Packed();
            var present = cursor.Take((columns.Length + 7) / 8).ToArray();
            if (!cursor.Take(present.Length).SequenceEqual(present) || columns.Where((_, index) => !IsSet(present, index)).Any())
            {
                return null;
            }

            cursor = update.Type == BinlogEventType.CompressedUpdateRowsV1 ? new(MariaDbCompression.Inflate(cursor.Rest)) : cursor;
            var changed = new bool[columns.Length];
            while (!cursor.IsEmpty && columns.Length > 0)
            {
                CompareRow(ref cursor, columns, update.Type == BinlogEventType.PartialUpdateRows, changed);
            }

            return changed;
        }
        catch (Exception error) when (error is BinlogException or InvalidDataException)
        {
            return null;
        }
    }

    private static void CompareRow(ref PacketCursor images, StoredColumn[] columns, bool isPartial, bool[] changed)
    {
        var oldNulls = images.Take((columns.Length + 7) / 8);
        var before = images;
        for (var index = 0; index < columns.Length; index++)
        {
            if (!IsSet(oldNulls, index))
            {
                columns[index].Slice(ref images);
            }
        }

        if (isPartial && (images.Packed() & 1) != 0)
        {
            images.Take((columns.Count(static column => column.Type == StoredType.Json) + 7) / 8);
        }

        var newNulls = images.Take(oldNulls.Length);
        for (var index = 0; index < columns.Length; index++)
        {
            var old = IsSet(oldNulls, index) ? [] : columns[index].Slice(ref before);
            var current = IsSet(newNulls, index) ? [] : columns[index].Slice(ref images);
            changed[index] |= !IsSet(oldNulls, index) && (IsSet(newNulls, index) || !old.SequenceEqual(current));
        }
    }

    private static bool IsSet(ReadOnlySpan<byte> bitmap, int index) => (bitmap[index >> 3] & (1 << (index & 7))) != 0;
}
