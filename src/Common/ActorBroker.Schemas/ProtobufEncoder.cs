using System.Text.Json;
using Google.Protobuf;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace ActorBroker.Schemas;

/// <summary>Encodes ProtoJSON as generated code would: in field order, packed, and without proto3 defaults.</summary>
internal sealed class ProtobufEncoder(WorkBudget budget)
{
    public byte[] Encode(ProtobufType type, JsonDatum value) => Buffer(budget, output => WriteMessage(output, type, value));

    public static byte[] Bytes(JsonDatum value) => value.Hex()
        ?? PayloadBytes.FindBase64(value.Text().Replace('-', '+').Replace('_', '/')) ?? throw value.Error("expected base64");

    public static byte[] Buffer(WorkBudget budget, Action<CodedOutputStream> write)
    {
        using var stream = new MemoryStream();
        using var output = new CodedOutputStream(stream, bufferSize: 64, leaveOpen: true);
        write(output);
        output.Flush();
        budget.Check(outputBytes: stream.Length);
        return stream.ToArray();
    }

    private void WriteDelimited(CodedOutputStream output, int number, Action<CodedOutputStream> write)
    {
        output.WriteTag(number, WireType.LengthDelimited);
        output.WriteBytes(UnsafeByteOperations.UnsafeWrap(Buffer(budget, write)));
    }

    private void WriteMessage(CodedOutputStream output, ProtobufType type, JsonDatum value)
    {
        if (type.WellKnown is not null && !IsPreviewOfFields(type, value))
        {
            ParseWellKnown(type, value).WriteTo(output);
            return;
        }

        var given = new SortedDictionary<int, JsonDatum>();
        var oneofs = new HashSet<int>();
        List<int> trailing = [];
        foreach (var property in value.Properties())
        {
            if (type.FieldsByName.GetValueOrDefault(property.Name) is not { } field)
            {
                var number = UnknownNumberOf(type, property);
                trailing.Add(given.TryAdd(number, property) ? number : throw property.Error("this field is already set"));
                continue;
            }

            trailing.Clear();
            var holdsNull = !field.IsRepeated && field.Type is { IsNullValue: true } or { FullName: ".google.protobuf.Value" };
            if (property.Kind == JsonValueKind.Null && !holdsNull)
            {
                continue;
            }

            if (!given.TryAdd(field.Number, property) || (field.Descriptor.HasOneofIndex && !oneofs.Add(field.Descriptor.OneofIndex)))
            {
                throw property.Error("this field, or another member of its oneof, is already set");
            }
        }

        if (type.RequiredFields.Find(field => !given.ContainsKey(field.Number)) is { } missing)
        {
            throw value.Error($"the required field '{missing.Name}' is missing");
        }

        // A writer with a newer schema puts its fields in order, and a program that passes them on puts them last.
        foreach (var number in trailing is [] ? given.Keys : given.Keys.Except(trailing).Concat(trailing))
        {
            if (type.Fields.TryGetValue(number, out var field))
            {
                WriteField(output, field, given[number]);
            }
            else
            {
                ProtobufUnknownFields.Write(output, number, given[number], budget);
            }
        }
    }

    private static int UnknownNumberOf(ProtobufType type, JsonDatum property) => ProtobufUnknownFields.NumberOf(property) switch
    {
        null => throw property.Error($"{type.FullName} has no such field"),
        { } number when type.Fields.TryGetValue(number, out var field) =>
            throw property.Error($"this schema declares the field as '{field.Name}'; use that name, or the record's own schema version"),
        { } number => number,
    };

    /// <summary>A preview shows a well-known type by its fields, like any other message.</summary>
    private static bool IsPreviewOfFields(ProtobufType type, JsonDatum value) => value is { IsPreview: true, Kind: JsonValueKind.Object }
        && value.Properties().All(property => type.FieldsByName.GetValueOrDefault(property.Name) is { } field
            && (!field.IsMap || property.Kind == JsonValueKind.Object))
        && (type.FullName != ".google.protobuf.Value" || value.Value.GetPropertyCount() == 1);

    private static IMessage ParseWellKnown(ProtobufType type, JsonDatum value)
    {
        try
        {
            return value.Value.GetRawText() is { Length: <= ProtobufDecoder.MaxWellKnownBytes } json
                ? JsonParser.Default.Parse(json, type.WellKnown)
                : throw value.Error($"the value exceeds {ProtobufDecoder.MaxWellKnownBytes} characters");
        }
        catch (IOException problem)
        {
            throw value.Error(problem.Message);
        }
    }

    private void WriteField(CodedOutputStream output, ProtobufField field, JsonDatum value)
    {
        if (field.IsMap)
        {
            foreach (var entry in value.Properties())
            {
                WriteDelimited(output, field.Number, inner => WriteEntry(inner, field.Type!, entry, value));
            }
        }
        else if (field.IsPacked && value.Items().Any())
        {
            WriteDelimited(output, field.Number, inner =>
            {
                foreach (var item in value.Items())
                {
                    WriteScalar(inner, field, item);
                }
            });
        }
        else if (field.IsRepeated)
        {
            foreach (var item in value.Items())
            {
                WriteTagged(output, field, item);
            }
        }
        else if (!field.OmitsDefault || Buffer(budget, inner => WriteScalar(inner, field, value)).AsSpan().ContainsAnyExcept((byte)0))
        {
            // Only a scalar's default value is encoded as all zeros.
            WriteTagged(output, field, value);
        }
    }

    private void WriteEntry(CodedOutputStream output, ProtobufType type, JsonDatum entry, JsonDatum map)
    {
        var isBoolean = type.Fields[1].Kind == FieldKind.Bool && entry.Name is "true" or "false";
        var key = JsonElement.Parse(isBoolean ? entry.Name : $"\"{JsonEncodedText.Encode(entry.Name)}\"");
        WriteTagged(output, type.Fields[1], new JsonDatum(key, map, entry.Name));
        WriteTagged(output, type.Fields[2], entry);
    }

    private void WriteTagged(CodedOutputStream output, ProtobufField field, JsonDatum value)
    {
        budget.Check(value.Depth);
        if (field.Kind == FieldKind.Message)
        {
            WriteDelimited(output, field.Number, inner => WriteMessage(inner, field.Type!, value));
            return;
        }

        output.WriteTag(field.Number, field.Wire);
        if (field.Kind == FieldKind.Group)
        {
            WriteMessage(output, field.Type!, value);
            output.WriteTag(field.Number, WireType.EndGroup);
        }
        else
        {
            WriteScalar(output, field, value);
        }
    }

    private void WriteScalar(CodedOutputStream output, ProtobufField field, JsonDatum value)
    {
        budget.Check();
        switch (field.Kind)
        {
            case FieldKind.Double:
                output.WriteDouble(value.Real<double>());
                break;
            case FieldKind.Float:
                output.WriteFloat(value.Real<float>());
                break;
            case FieldKind.Int32:
                output.WriteInt32(value.Integer<int>());
                break;
            case FieldKind.Int64:
                output.WriteInt64(value.Integer<long>());
                break;
            case FieldKind.Uint32:
                output.WriteUInt32(value.Integer<uint>());
                break;
            case FieldKind.Uint64:
                output.WriteUInt64(value.Integer<ulong>());
                break;
            case FieldKind.Sint32:
                output.WriteSInt32(value.Integer<int>());
                break;
            case FieldKind.Sint64:
                output.WriteSInt64(value.Integer<long>());
                break;
            case FieldKind.Fixed32:
                output.WriteFixed32(value.Integer<uint>());
                break;
            case FieldKind.Fixed64:
                output.WriteFixed64(value.Integer<ulong>());
                break;
            case FieldKind.Sfixed32:
                output.WriteSFixed32(value.Integer<int>());
                break;
            case FieldKind.Sfixed64:
                output.WriteSFixed64(value.Integer<long>());
                break;
            case FieldKind.Bool:
                output.WriteBool(value.Boolean());
                break;
            case FieldKind.String:
                output.WriteString(value.Text());
                break;
            case FieldKind.Bytes:
                output.WriteBytes(UnsafeByteOperations.UnsafeWrap(Bytes(value)));
                break;
            default:
                output.WriteEnum(EnumNumber(field.Type!, value));
                break;
        }
    }

    private static int EnumNumber(ProtobufType type, JsonDatum value) => value.Kind switch
    {
        JsonValueKind.Null when type.IsNullValue => 0,
        JsonValueKind.String => type.Enum!.Value.FirstOrDefault(known => value.Value.ValueEquals(known.Name))?.Number
            ?? throw value.Error($"expected one of {string.Join(", ", type.Enum.Value.Select(static known => known.Name))}"),
        _ => value.Integer<int>(),
    };
}
