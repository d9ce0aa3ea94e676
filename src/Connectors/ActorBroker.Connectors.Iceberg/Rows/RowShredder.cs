using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.DataFiles;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.Rows;

/// <summary>Converts one record at a time to the columns of a schema, so that a bad record leaves nothing in a file.</summary>
internal sealed class RowShredder
{
    private const int MaxRetainedBytes = 1 << 20;

    private readonly RowRules rules;
    private readonly ColumnValues values;
    private readonly ShredNode root;
    private readonly PartitionField[] spec;
    private readonly ColumnBuffer?[] partitionSources;
    private int nextColumn;

    public RowShredder(DataFileLayout layout, PartitionField[] spec, RowRules rules)
    {
        (Layout, this.spec, this.rules, values) = (layout, spec, rules, new(rules));
        Row = [.. layout.Columns.Select(static column => new ColumnBuffer(column))];
        root = Build(new(0, "", layout.Schema, true), "", 0, 0);
        partitionSources = Array.ConvertAll(spec, field => Array.Find(Row, buffer => buffer.Column.Field.Id == field.SourceId));
    }

    public DataFileLayout Layout { get; }

    /// <summary>Gets the last record's columns.</summary>
    public ColumnBuffer[] Row { get; }

    /// <summary>Gets a field of the last record that has a value but no column, or null.</summary>
    public string? UnknownField { get; private set; }

    /// <summary>Fills <see cref="Row"/>, and returns the record's partition.</summary>
    /// <exception cref="ConnectDataException">The record does not fit the schema.</exception>
    public byte[]?[] Shred(ConnectData data)
    {
        foreach (var buffer in Row)
        {
            buffer.Clear();
            if (buffer.Capacity > MaxRetainedBytes)
            {
                buffer.Release();
            }
        }

        UnknownField = null;
        values.IsChange = data.Schema?.IsChangeEvent == true;
        Write(root, data.Schema, data.Value, 0);
        return spec.Length == 0 ? [] : [.. spec.Select(Partition)];
    }

    private static ConnectDataException Misfit(ShredNode node, string problem, ConnectData value = default) => node.Path == ""
        ? new($"The record's value {problem}.")
        : new($"The value for the {node.Field.Type} column {node.Path} {problem}.",
            value.Value is null ? null : new ColumnMisfitException(node.Path, node.Field, value));

    private static bool HasContent(object? value) => value switch
    {
        ConnectMap map => map.Any(static entry => HasContent(entry.Value)),
        IReadOnlyList<object?> items => items.Any(HasContent),
        _ => value is not null,
    };

    private byte[]? Partition(PartitionField field, int index)
    {
        try
        {
            return partitionSources[index] is { Values.IsEmpty: false, Column: var column } source
                ? field.Apply(
                    column.ToSingleValue(column.Physical == PhysicalType.ByteArray ? source.Values[sizeof(int)..] : source.Values))
                : null;
        }
        catch (OverflowException)
        {
            throw new ConnectDataException($"The value of the partition field {field.Name} is out of range.");
        }
    }

    private ShredNode Build(IcebergField field, string path, int definition, int repetition)
    {
        var (first, isRepeated) = (nextColumn, field.Type.Kind is IcebergKind.List or IcebergKind.Map ? 1 : 0);
        definition += field.IsRequired ? 0 : 1;
        nextColumn += field.Type.IsNested ? 0 : 1;
        var children = Array.ConvertAll(field.Type.Fields, child =>
            Build(child, path == "" ? child.Name : $"{path}.{child.Name}", definition + isRepeated, repetition + isRepeated));
        return new(field, path, (byte)definition, (byte)(repetition + isRepeated), Row[first..nextColumn], children)
        {
            Positions = field.Type.Kind == IcebergKind.Struct ? rules.IndexOf(field.Type.Fields) : null,
        };
    }

    /// <summary>Writes the commonest values directly, and leaves the others to <see cref="WriteAny"/>.</summary>
    private void Write(ShredNode node, ConnectSchema? schema, object? value, byte repetition)
    {
        switch (node.Kind)
        {
            case IcebergKind.String when value is string text: node.Columns[0].AddText(text); break;
            case IcebergKind.Long when value is long number && schema?.Name == node.Unit: node.Columns[0].AddInt64(number); break;
            case IcebergKind.Int when value is int number && schema?.Name == node.Unit: node.Columns[0].AddInt32(number); break;
            case IcebergKind.Boolean when value is bool flag: node.Columns[0].Reserve(1)[0] = flag ? (byte)1 : (byte)0; break;
            case IcebergKind.Double when value is double number: node.Columns[0].AddInt64(BitConverter.DoubleToInt64Bits(number)); break;
            default:
                WriteAny(node, schema, value, repetition);
                return;
        }

        node.Columns[0].AddLevels(node.Definition, repetition);
    }

    private void WriteAny(ShredNode node, ConnectSchema? schema, object? value, byte repetition)
    {
        if (value is null && (!node.Field.IsRequired || (value = DefaultOf(schema)) is null))
        {
            node.AddEmpty(
                node.Field.IsRequired ? throw Misfit(node, "is missing, but the column is required") : node.Definition - 1, repetition);
            return;
        }

        schema = schema?.Resolved;
        switch (node.Field.Type.Kind, value)
        {
            case (_, ConnectData typed):
                Write(node, typed.Schema, typed.Value, repetition);
                break;
            case (< IcebergKind.Struct, _):
                WriteScalar(node, schema, value, repetition);
                break;
            case (IcebergKind.Struct, ConnectMap or ConnectStruct):
                WriteStruct(node, schema, value, repetition);
                break;
            case (IcebergKind.List, IReadOnlyList<object?> { Count: 0 }) or (IcebergKind.Map, ConnectMap { Count: 0 }):
                node.AddEmpty(node.Definition, repetition);
                break;
            case (IcebergKind.List, IReadOnlyList<object?> items):
                for (int i = 0, count = items.Count; i < count; i++)
                {
                    Write(node.Children[0], schema?.ValueSchema, items[i], i == 0 ? repetition : node.Repetition);
                }

                break;
            case (IcebergKind.Map, ConnectMap map):
                foreach (var entry in map.Entries)
                {
                    Write(node.Children[0], schema?.KeySchema, entry.Key, repetition);
                    Write(node.Children[1], schema?.ValueSchema, entry.Value, repetition);
                    repetition = node.Repetition;
                }

                break;
            default:
                throw Misfit(node, node.Field.Type.Kind switch
                {
                    IcebergKind.List => "is not an array",
                    IcebergKind.Map => "is not a map",
                    _ => "is not an object",
                }, new(schema, value));
        }
    }

    /// <summary>A null in a database's nullable column is not a request for its default.</summary>
    private object? DefaultOf(ConnectSchema? schema) => values.IsChange && schema is { IsOptional: true } ? null : schema?.Default;

    private void WriteScalar(ShredNode node, ConnectSchema? schema, object value, byte repetition)
    {
        try
        {
            values.Append(node.Columns[0], schema, value);
            node.Columns[0].AddLevels(node.Definition, repetition);
        }
        catch (FormatException error)
        {
            throw Misfit(node, error.Message, new(schema, value));
        }
        catch (ConnectDataException error)
        {
            throw Misfit(node, $"is invalid: {error.Message.TrimEnd('.')}");
        }
    }

    private void WriteStruct(ShredNode node, ConnectSchema? schema, object value, byte repetition)
    {
        var members = node.Members;
        Array.Clear(members);
        if (value is ConnectStruct row)
        {
            var fields = row.Schema.Fields;
            for (var i = 0; i < fields.Length; i++)
            {
                Assign(node, i, fields[i].Name, new(fields[i].Schema, row.Values[i]));
            }
        }
        else
        {
            var entries = ((ConnectMap)value).Entries;
            for (var i = 0; i < entries.Length; i++)
            {
                var (key, member) = entries[i];
                Assign(node, i, key as string ?? ColumnValues.NameOf(key), new(schema?.ValueSchema, member));
            }
        }

        for (var i = 0; i < members.Length; i++)
        {
            Write(node.Children[i], members[i].Schema, members[i].Value, repetition);
        }
    }

    private void Assign(ShredNode node, int position, string name, ConnectData data)
    {
        var index = node.Find(position, name);
        if (index < 0)
        {
            UnknownField ??= !HasContent(data.Value) ? null : node.Path == "" ? name : $"{node.Path}.{name}";
        }
        else if (node.Members[index].Value is null)
        {
            node.Members[index] = data;
        }
        else if (data.Value is not null)
        {
            throw Misfit(node.Children[index], "is in two fields of the record");
        }
    }

    /// <param name="Definition">The definition level at which the field is not null.</param>
    /// <param name="Repetition">The repetition level of a list's or map's further entries.</param>
    private sealed record ShredNode(
        IcebergField Field, string Path, byte Definition, byte Repetition, ColumnBuffer[] Columns, ShredNode[] Children)
    {
        // Consecutive records usually have the same name objects in the same order.
        private readonly (string? Name, int Index)[] recent = new (string?, int)[Children.Length * 2];

        public IcebergKind Kind { get; } = Field.Type.Kind;

        public string? Unit { get; } = Field.Type.Unit;

        public Dictionary<string, int>? Positions { get; init; }

        public ConnectData[] Members { get; } = new ConnectData[Children.Length];

        public int Find(int position, string name)
        {
            if (position >= recent.Length)
            {
                return Positions!.GetValueOrDefault(name, -1);
            }

            ref var entry = ref recent[position];
            if (entry.Name != name)
            {
                entry = (name, Positions!.GetValueOrDefault(name, -1));
            }

            return entry.Index;
        }

        public void AddEmpty(int definition, byte repetition)
        {
            foreach (var column in Columns)
            {
                column.AddLevels((byte)definition, repetition);
            }
        }
    }
}
