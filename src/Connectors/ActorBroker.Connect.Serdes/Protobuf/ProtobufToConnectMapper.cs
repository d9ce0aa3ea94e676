using System.Text.Json;
using ActorBroker.Connect.Data;
using ActorBroker.Schemas;
using static ActorBroker.Connect.Serdes.ConnectProtobufNames;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Connect.Serdes;

/// <summary>A Connect schema, and how to read its value from a message.</summary>
internal sealed record ProtobufMapping(ConnectSchema Schema, Func<ProtobufWireMessage, object?> Read);

/// <summary>Maps one message type to Connect. As in Confluent's converter, oneofs precede the other fields. Not thread-safe.</summary>
internal sealed class ProtobufToConnectMapper(ProtobufConverterOptions options, WorkBudget budget)
{
    private readonly Dictionary<ProtobufType, ProtobufMapping> enclosing = [];
    private int readDepth;

    private delegate object? ValueReader(ProtobufWireValue value, WorkBudget limit);

    /// <summary>Gets the top-level fields to decode, by their position in the Connect schema. The others are null.</summary>
    public bool[]? WantedFields { get; init; }

    /// <summary>Gets whether wrappers are read as their values, even though the fields without a wrapper stay optional.</summary>
    public bool UnwrapsFields { get; init; }

    public ProtobufMapping MapRoot(ProtobufType type, int? version) =>
        options.UnwrapsRoot && IsWrapper(type) ? MapWrapper(type, null) : MapMessage(type, schema => schema with { Version = version });

    private static ProtobufMapping MapWrapper(ProtobufType type, string? connectType)
    {
        var (kind, schema) = (type.Fields[1].Kind, ProtobufScalarMapping.SchemaOf(type.Fields[1], connectType));
        return new(schema, message => ProtobufScalarMapping.Read(kind, schema.Type, message.Last(1)));
    }

    /// <summary>A struct holds its final schema, so the caller's annotations are applied here.</summary>
    private static ProtobufMapping Struct(List<(string Name, ProtobufMapping Mapping)> members, Func<ConnectSchema, ConnectSchema> annotate)
    {
        var schema = annotate(ConnectSchema.Struct(members.Select(static member => new ConnectField(member.Name, member.Mapping.Schema))));
        var readers = members.Select(static member => member.Mapping.Read).ToArray();
        return new(schema, message => new ConnectStruct(schema, Array.ConvertAll(readers, read => read(message))));
    }

    private static ProtobufMapping NullUnless(Func<ProtobufWireMessage, bool> isPresent, ProtobufMapping mapping) =>
        mapping with { Read = message => isPresent(message) ? mapping.Read(message) : null };

    /// <summary>Confluent's converter writes a map as a plain repeated message of this shape.</summary>
    private static bool IsMap(ProtobufField field) =>
        field is { IsRepeated: true, Type.Message.Field: [{ Name: "key" }, { Name: "value" }] }
        && field.TypeName.EndsWith("Entry", StringComparison.Ordinal);

    private string NameOf(string fullName) => fullName[(options.HasFullNames ? 1 : fullName.LastIndexOf('.') + 1)..];

    private ProtobufMapping MapMessage(ProtobufType type, Func<ConnectSchema, ConnectSchema> annotate)
    {
        budget.Check(enclosing.Count);
        if (enclosing.TryGetValue(type, out var reference))
        {
            return reference with { Schema = annotate(reference.Schema) };
        }

        var target = new RecursionTarget();
        ProtobufMapping? mapping = null;
        enclosing[type] = new(target.CreateReference(NameOf(type.FullName)), message => mapping!.Read(message));
        var byOneof = type.Fields.Values.ToLookup(static field => ProtobufField.OneofIndexOf(field.Descriptor));
        List<(string Name, ProtobufMapping Mapping)> members =
        [
            .. byOneof.Where(static oneof => oneof.Key is not null).SelectMany(oneof => MapOneof(type, oneof.Key!.Value, [.. oneof])),
            .. byOneof[null].Select(field => (field.Name, MapField(type, field))),
        ];
        enclosing.Remove(type);
        mapping = Struct(members, schema => annotate(schema with { Name = NameOf(type.FullName) }));
        target.Schema = mapping.Schema;
        return enclosing.Count > 0 || WantedFields is not { } wanted
            ? mapping
            : Struct([.. members.Select((member, i) => (member.Name, NullUnless(_ => wanted[i], member.Mapping)))], _ => mapping.Schema);
    }

    private object? ReadNested(ProtobufMapping mapping, ProtobufWireMessage message)
    {
        try
        {
            message.Budget.Check(++readDepth);
            return mapping.Read(message);
        }
        finally
        {
            readDepth--;
        }
    }

    private List<(string, ProtobufMapping)> MapOneof(ProtobufType type, int index, List<ProtobufField> fields)
    {
        var name = type.Message!.OneofDecl[index].Name;
        var members = fields.ConvertAll(field =>
            (field.Name, NullUnless(message => Chosen(message) == field.Number, MapField(type, field))));
        var union = Struct(members, schema => schema with { Name = UnionPrefix + NameOf($"{type.FullName}.{name}"), IsOptional = true });
        return options.FlattenUnions
            ? members
            : [(options.IndexForUnions ? $"{name}_{index}" : name, NullUnless(message => Chosen(message) is not null, union))];

        int? Chosen(ProtobufWireMessage message) =>
            fields.Where(field => message.All(field.Number).Count > 0).MaxBy(field => message.Last(field.Number).Position)?.Number;
    }

    private ProtobufMapping MapField(ProtobufType owner, ProtobufField field)
    {
        var hasKeyword = field.Descriptor.Proto3Optional || (!field.IsProto3 && !owner.RequiredFields.Contains(field));
        var hasPresence = field.Kind == FieldKind.Message || (hasKeyword && (field.IsProto3 || options.OptionalForProto2));
        var isOptional = hasKeyword || field.IsRepeated || field.Type is not null || field.Descriptor.HasOneofIndex
            || !(options.OptionalForNullables || options.WrapperForNullables);
        var (schema, read) = MapValue(owner, field, field.IsRepeated ? static items => items.Optional() : Annotate);
        if (IsMap(field) && schema.Target is null)
        {
            var name = JsonNamingPolicy.SnakeCaseLower.ConvertName(schema.Name![..^"Entry".Length]);
            return new(Annotate(ConnectSchema.Map(schema.Fields[0].Schema, schema.Fields[1].Schema) with { Name = name }), ReadMap);
        }

        var absent = schema.Target is not null || (hasPresence && !options.StructForNulls && !owner.IsMapEntry)
            ? null
            : read(ProtobufScalarMapping.DefaultOf(field), budget);
        return field.IsRepeated ? new(Annotate(ConnectSchema.Array(schema)), ReadAll) : new(schema, ReadOne);

        ConnectSchema Annotate(ConnectSchema plain) =>
            plain.WithParameter(TagParameter, $"{field.Number}") with { IsOptional = isOptional };

        object?[] ReadAll(ProtobufWireMessage message) => [.. message.All(field.Number).Select(value => read(value, message.Budget))];

        // The occurrences of a message are merged, which is the same as concatenating them.
        object? ReadOne(ProtobufWireMessage message) => message.All(field.Number) switch
        {
            [] => absent,
            [_, _, ..] parts when field.Kind == FieldKind.Message =>
                read(new(0, 0, parts.SelectMany(static part => part.Bytes).ToArray()), message.Budget),
            [.., var last] => read(last, message.Budget),
        };

        ConnectMap ReadMap(ProtobufWireMessage message)
        {
            var map = new ConnectMap();
            foreach (var entry in ReadAll(message).Cast<ConnectStruct>())
            {
                map[entry[0]] = entry[1];
            }

            return JavaHashOrder.Apply(map);
        }
    }

    private (ConnectSchema, ValueReader) MapValue(ProtobufType owner, ProtobufField field, Func<ConnectSchema, ConnectSchema> annotate)
    {
        var metadata = ProtobufScalarMapping.MetadataOf(owner, field);
        var connectType = metadata.GetValueOrDefault("connect.type");
        if (field is { Kind: FieldKind.Message, Type: { } type })
        {
            var leaf = (options.WrapperForNullables || UnwrapsFields) && IsWrapper(type)
                ? MapWrapper(type, connectType)
                : ProtobufScalarMapping.Logical(type, metadata);
            var mapping = leaf is null ? MapMessage(type, annotate) : leaf with { Schema = annotate(leaf.Schema) };
            return (mapping.Schema, (value, limit) => ReadNested(mapping, new(type, value.Bytes, limit)));
        }

        if (field.Type?.Enum is not { } declared)
        {
            var scalar = ProtobufScalarMapping.SchemaOf(field, connectType);
            return (annotate(scalar), (value, _) => ProtobufScalarMapping.Read(field.Kind, scalar.Type, value));
        }

        var symbols = declared.Value.ToLookup(static symbol => symbol.Number, static symbol => symbol.Name);
        var parameters = declared.Value.Select(static symbol => KeyValuePair.Create($"{EnumParameter}.{symbol.Name}", $"{symbol.Number}"));
        var schema = options.IntForEnums ? ConnectSchema.Int32 : ConnectSchema.String;
        schema = schema with { Name = NameOf(field.Type.FullName), Parameters = [new(EnumParameter, declared.Name), .. parameters] };
        return (annotate(schema), (value, _) => options.IntForEnums
            ? (int)value.Bits
            : symbols[(int)value.Bits].FirstOrDefault() ?? $"UNKNOWN_ENUM_VALUE_{declared.Name}_{value.Bits}");
    }
}
