using System.Buffers.Binary;
using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connectors.Postgres.Catalog;
using ActorBroker.Connectors.Postgres.Events;

namespace ActorBroker.Connectors.Postgres.Capture;

/// <summary>Reads a message of PostgreSQL's logical replication protocol, version 1.</summary>
/// <param name="scratch">Holds the text of one value.</param>
internal ref struct PgOutputReader(ReadOnlySpan<byte> message, char[] scratch)
{
    private const long Year2000Micros = 946_684_800_000_000;

    private ReadOnlySpan<byte> rest = message;

    public char Tag() => (char)Take(1)[0];

    public bool Flag() => (Take(1)[0] & 1) != 0;

    public uint Id() => (uint)Int32();

    public int Int32() => BinaryPrimitives.ReadInt32BigEndian(Take(sizeof(int)));

    public long Lsn() => BinaryPrimitives.ReadInt64BigEndian(Take(sizeof(long)));

    public long UnixMicros() => BinaryPrimitives.ReadInt64BigEndian(Take(sizeof(long))) + Year2000Micros;

    public string Name() => Encoding.UTF8.GetString(Take(rest.IndexOf((byte)0) + 1)[..^1]);

    public ReadOnlySpan<byte> Content() => Take(Int32());

    public PgRelation Relation()
    {
        var relation = new PgRelation(new(Id(), Name(), Name()), Tag(), new PgRelationColumn[ColumnCount()]);
        foreach (ref var column in relation.Columns.AsSpan())
        {
            column = new(Flag(), Name(), Id(), Int32());
        }

        return relation;
    }

    /// <summary>Reads the rows of an Insert, Update or Delete message.</summary>
    public RowChange Change(string operation, CapturedTable table)
    {
        var kind = Tag();
        var first = Row(table, isKeyOnly: kind == 'K');
        if (rest.IsEmpty)
        {
            return kind == 'N' ? new(operation, null, first) : new(operation, first, null);
        }

        Tag();
        var after = Row(table, isKeyOnly: false);
        for (var index = 0; index < after.Length; index++)
        {
            if (after[index] == CapturedColumn.Unchanged && first[index] != CapturedColumn.Absent)
            {
                after[index] = first[index];
            }
        }

        return new(operation, first, after);
    }

    private object?[] Row(CapturedTable table, bool isKeyOnly)
    {
        var row = new object?[ColumnCount()];
        if (row.Length != table.Columns.Length)
        {
            throw new InvalidDataException($"PostgreSQL sent {row.Length} columns of {table.Name.Id} instead of {table.Columns.Length}.");
        }

        ConnectDataException? failure = null;
        for (var index = 0; index < row.Length; index++)
        {
            row[index] = Tag() switch
            {
                't' => Parse(table.Columns[index], Content(), ref failure),
                'n' => isKeyOnly ? CapturedColumn.Absent : null,
                'u' => CapturedColumn.Unchanged,
                var tag => throw new InvalidDataException($"PostgreSQL sent a value of {table.Name.Id} in the unknown format '{tag}'."),
            };
        }

        return failure is null ? row : throw table.Reject(row, failure);
    }

    /// <param name="failure">Receives the first error, which is reported with the key, and the key may follow this column.</param>
    private readonly object? Parse(CapturedColumn? column, ReadOnlySpan<byte> text, ref ConnectDataException? failure)
    {
        try
        {
            return column?.Parse(
                text.Length <= scratch.Length ? scratch.AsSpan(0, Encoding.UTF8.GetChars(text, scratch)) : Encoding.UTF8.GetString(text));
        }
        catch (ConnectDataException error)
        {
            failure ??= error;
            return null;
        }
    }

    private int ColumnCount() => BinaryPrimitives.ReadUInt16BigEndian(Take(sizeof(ushort)));

    private ReadOnlySpan<byte> Take(int length)
    {
        var taken = rest[..length];
        rest = rest[length..];
        return taken;
    }
}
