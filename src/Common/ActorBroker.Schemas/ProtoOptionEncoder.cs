using Google.Protobuf;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace ActorBroker.Schemas;

/// <summary>Checks the options of one declaration against their definitions, and encodes them as a descriptor stores them.</summary>
internal sealed class ProtoOptionEncoder(ProtobufSymbols symbols, string scope, WorkBudget budget)
{
    /// <summary>The paths of the singular scalars that are set.</summary>
    private readonly HashSet<string> assigned = [];
    private int repeatedItems;
    private bool failed;

    /// <summary>The first mistake found. An undefined extension is not one.</summary>
    public string? Error { get; private set; }

    /// <summary>Returns null if the option is invalid or uses an undefined extension.</summary>
    public byte[]? Encode(ProtobufType optionsType, ProtoOption option)
    {
        failed = false;
        var bytes = Buffer(output => WriteField(output, optionsType, option, ""));
        return failed ? null : bytes;
    }

    private static byte[] Buffer(Action<CodedOutputStream> write)
    {
        using var stream = new MemoryStream();
        using var output = new CodedOutputStream(stream, bufferSize: 64, leaveOpen: true);
        write(output);
        output.Flush();
        return stream.ToArray();
    }

    /// <summary>Returns the bits of a number as its wire type holds them, or null if the word is not of the field's type.</summary>
    private static ulong? ToBits(ProtobufField field, string word) => field.Kind switch
    {
        FieldKind.String or FieldKind.Bytes or FieldKind.Message or FieldKind.Group => null,
        FieldKind.Bool => word switch { "true" or "True" or "t" or "1" => 1, "false" or "False" or "f" or "0" => 0, _ => null },
        FieldKind.Double => ProtoLiterals.ParseReal(word) is { } real ? BitConverter.DoubleToUInt64Bits(real) : null,
        FieldKind.Float => ProtoLiterals.ParseReal(word) is { } real ? BitConverter.SingleToUInt32Bits((float)real) : null,
        FieldKind.Enum when field.Type!.Enum!.Value.FirstOrDefault(value => value.Name == word) is { } known => (ulong)known.Number,
        FieldKind.Sint32 or FieldKind.Sint64 =>
            ProtoLiterals.ParseInteger(word, field.Kind) is { } signed ? (ulong)((signed << 1) ^ (signed >> 127)) : null,
        _ => (ulong?)ProtoLiterals.ParseInteger(word, field.Kind),
    };

    private void WriteField(CodedOutputStream output, ProtobufType owner, ProtoOption option, string parentPath)
    {
        budget.Check();
        if (FindField(owner, option.Path[0]) is not { } field)
        {
            failed = true;
            return;
        }

        var value = option.Path.Length == 1 ? option.Value : new ProtoAggregate([option with { Path = option.Path[1..] }]);
        foreach (var item in value.AsItems())
        {
            budget.Check();
            var path = field.IsRepeated ? $"{repeatedItems++}" : $"{parentPath}.{field.Number}";
            output.WriteTag(field.Number, field.Wire);
            if (item is ProtoAggregate aggregate && field.Type?.Message is not null)
            {
                WriteMessage(output, field, aggregate, path);
            }
            else if (!TryWriteScalar(output, field, item))
            {
                Fail($"the option {option.Path[0]} needs a value of type {field.TypeName}");
            }
            else if (!field.IsRepeated && !assigned.Add(path))
            {
                Fail($"the option {option.Path[0]} is set twice");
            }
        }
    }

    private void WriteMessage(CodedOutputStream output, ProtobufField field, ProtoAggregate value, string path)
    {
        void WriteFields(CodedOutputStream target)
        {
            foreach (var member in value.Fields)
            {
                WriteField(target, field.Type!, member, path);
            }
        }

        if (field.Kind == FieldKind.Group)
        {
            WriteFields(output);
            output.WriteTag(field.Number, WireType.EndGroup);
        }
        else
        {
            output.WriteBytes(UnsafeByteOperations.UnsafeWrap(Buffer(WriteFields)));
            budget.Check();
        }
    }

    private static bool TryWriteScalar(CodedOutputStream output, ProtobufField field, ProtoValue value)
    {
        switch (field.Wire, value is ProtoWord word ? ToBits(field, word.Text) : null)
        {
            case (WireType.LengthDelimited, _) when value is ProtoString text && field.Kind != FieldKind.Message:
                output.WriteBytes(text.Bytes);
                return true;
            case (WireType.Fixed32, { } bits):
                output.WriteFixed32((uint)bits);
                return true;
            case (WireType.Fixed64, { } bits):
                output.WriteFixed64(bits);
                return true;
            case (WireType.Varint, { } bits):
                output.WriteUInt64(bits);
                return true;
            default:
                return false;
        }
    }

    private ProtobufField? FindField(ProtobufType owner, string name)
    {
        if (ProtoOption.IsExtension(name))
        {
            var extension = symbols.FindExtension(name[1..^1], scope, budget)
                ?? ProtoBuiltIns.Options.FindExtension(name[1..^1], scope, budget);
            if (extension is null || extension.Extendee == owner.FullName)
            {
                return extension?.Field;
            }
        }
        else if (name != "uninterpreted_option"
            && owner.Fields.Values.FirstOrDefault(field => field.Name == name || field.TextFormatName == name) is { } field)
        {
            return field;
        }

        Fail($"the option {name} is not a field of {owner.FullName[1..]}; correct or remove it");
        return null;
    }

    private void Fail(string error) => (failed, Error) = (true, Error ?? error);
}
