using System.Buffers.Binary;
using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.DataFiles;

/// <summary>Reads some columns of a Parquet file as rows. Fields are matched by id, and those that the file lacks are null.</summary>
/// <remarks>It holds the compressed chunks of one row group, and downloads no other columns.</remarks>
/// <param name="read">Returns a number of bytes from a position of the file.</param>
internal sealed class DataFileReader(string path, long size, IcebergType projection, Func<long, int, Task<byte[]>> read)
{
    private const int TailBytes = 256 << 10;
    private const int TrailerBytes = 8;
    private const int Required = 0, Repeated = 2;

    private readonly Dictionary<int, StoredField> stored = [];
    private readonly List<(int Index, ColumnReader Reader)> columns = [];
    private Queue<ThriftStruct>? groups;
    private FieldReader root = null!;
    private byte[] tail = [];
    private long rowsLeft;
    private int leaves;

    /// <summary>Gets the index in the file of the row that was read last.</summary>
    public int Position { get; private set; } = -1;

    /// <summary>Returns the next row, or null after the last.</summary>
    /// <exception cref="InvalidDataException">The file is damaged, or uses a feature of Parquet that the sink cannot read.</exception>
    public async ValueTask<ConnectStruct?> ReadAsync()
    {
        try
        {
            groups ??= await OpenAsync();
            while (rowsLeft == 0 && groups.TryDequeue(out var group))
            {
                await LoadAsync(group);
            }

            if (rowsLeft == 0)
            {
                return null;
            }

            rowsLeft--;
            Position++;
            return root.ReadStruct();
        }
        catch (Exception error) when (error is InvalidDataException or NotSupportedException or ArgumentOutOfRangeException
            or IndexOutOfRangeException or InvalidCastException or OverflowException)
        {
            throw new InvalidDataException($"Failed to read {path}: {error.Message} Restore it, or rewrite it in a query engine.", error);
        }
    }

    private async Task<byte[]> ReadRangeAsync(long start, long length) => start >= size - tail.Length
        ? tail.AsSpan((int)(start - size + tail.Length), (int)length).ToArray()
        : await read(start, start >= 0 && start + length <= size ? checked((int)length) : throw new InvalidDataException("It is damaged."));

    private async Task<Queue<ThriftStruct>> OpenAsync()
    {
        tail = await ReadRangeAsync(Math.Max(0, size - TailBytes), Math.Min(size, TailBytes));
        var length = tail.AsSpan().EndsWith("PAR1"u8)
            ? BinaryPrimitives.ReadInt32LittleEndian(tail.AsSpan()[^TrailerBytes..])
            : throw new InvalidDataException("It is not a Parquet file.");
        var content = await ReadRangeAsync(size - TrailerBytes - length, length);
        var position = 0;
        var footer = ThriftStruct.Read(content, ref position);
        var elements = new Queue<ThriftStruct>(footer.Children(2));
        IndexChildren(elements.Dequeue(), elements, 0, 0);
        root = stored.Count > 0
            ? Bind(projection, StoredValues.SchemaOf(projection), new(new(), 0, 0, 0))
            : throw new InvalidDataException("It has no field ids.");
        return new(footer.Children(4));
    }

    private void IndexChildren(ThriftStruct parent, Queue<ThriftStruct> elements, int definition, int repetition)
    {
        for (var left = parent[5] as long? ?? 0; left > 0 && elements.TryDequeue(out var element); left--)
        {
            var kind = element.Number(3);
            var field = new StoredField(element, leaves, definition + (kind == Required ? 0 : 1), repetition + (kind == Repeated ? 1 : 0));
            if (element[9] is long id)
            {
                stored[(int)id] = field;
            }

            leaves += element[1] is null ? 0 : 1;
            IndexChildren(element, elements, field.Definition, field.Repetition);
        }
    }

    private FieldReader Bind(IcebergType type, ConnectSchema schema, StoredField field)
    {
        var first = columns.Count;
        if (!type.IsNested)
        {
            columns.Add((field.Leaf, new(type, field.Element, field.Definition, field.Repetition)));
        }

        FieldReader?[] children = [.. type.Fields.Select((child, index) =>
            stored.TryGetValue(child.Id, out var found) ? Bind(child.Type, SchemaAt(index), found) : null)];
        return new(schema, field, children, [.. columns[first..].Select(static column => column.Reader)]);

        ConnectSchema SchemaAt(int index) => type.Kind == IcebergKind.Struct ? schema.Fields[index].Schema
            : index == type.Fields.Length - 1 ? schema.ValueSchema!
            : schema.KeySchema!;
    }

    private async Task LoadAsync(ThriftStruct group)
    {
        var chunks = group.Children(1).ToList();
        foreach (var (index, reader) in columns)
        {
            var chunk = chunks[index].Child(3);
            var start = chunk[11] is long dictionary and > 0 ? dictionary : chunk.Number(9);
            reader.Load(await ReadRangeAsync(start, chunk.Number(7)), new((int)chunk.Number(4)));
        }

        rowsLeft = group.Number(3);
    }

    /// <param name="Definition">The level at which the field is not null.</param>
    private sealed record StoredField(ThriftStruct Element, int Leaf, int Definition, int Repetition);

    /// <summary>Assembles a field's next value from the levels of the columns below it.</summary>
    private sealed class FieldReader(ConnectSchema schema, StoredField field, FieldReader?[] children, ColumnReader[] columns)
    {
        public ConnectStruct ReadStruct() => new(schema, Array.ConvertAll(children, static child => child?.Read()));

        private bool Repeats() => columns[0].Repetition > field.Repetition;

        private object? Read() => columns is [] ? null
            : children is [] ? columns[0].Read()
            : !Enter(field.Definition) ? null
            : schema.Type switch { ConnectType.Struct => ReadStruct(), ConnectType.Array => ReadList(), _ => ReadMap() };

        private List<object?> ReadList()
        {
            var items = new List<object?>();
            for (var hasMore = Enter(field.Definition + 1); hasMore; hasMore = Repeats())
            {
                items.Add(children[0]!.Read());
            }

            return items;
        }

        private ConnectMap ReadMap()
        {
            var map = new ConnectMap();
            for (var hasMore = Enter(field.Definition + 1); hasMore; hasMore = Repeats())
            {
                map[children[0]?.Read()] = children[1]?.Read();
            }

            return map;
        }

        /// <summary>Returns whether a level is defined. Otherwise, skips each column's entry for the null or empty value.</summary>
        private bool Enter(int definition)
        {
            if (columns[0].Definition >= definition)
            {
                return true;
            }

            Array.ForEach(columns, static column => column.Read());
            return false;
        }
    }
}
