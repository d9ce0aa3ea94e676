using System.Globalization;
using Google.Protobuf;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace ActorBroker.Schemas;

/// <summary>Converts encoded options to their written form. Fields without a definition have no name, and are dropped.</summary>
/// <param name="sortByName">Whether fields are ordered by name instead of by number.</param>
internal sealed class ProtoOptionDecoder(ProtobufSymbols symbols, string scope, bool sortByName, WorkBudget budget)
{
    public List<ProtoOption> Decode(ProtobufType type, byte[] bytes, int depth = 0)
    {
        budget.Check(depth);
        var options = new List<ProtoOption>();
        var byNumber = Split(bytes).GroupBy(static one => WireFormat.GetTagFieldNumber(one.Tag));
        foreach (var occurrences in byNumber.OrderBy(static one => one.Key))
        {
            var extension = symbols.ExtensionsByNumber.GetValueOrDefault((type.FullName, occurrences.Key))
                ?? ProtoBuiltIns.Options.ExtensionsByNumber.GetValueOrDefault((type.FullName, occurrences.Key));
            var field = extension?.Field ?? type.Fields.GetValueOrDefault(occurrences.Key);
            if (field is null or { Name: "uninterpreted_option" })
            {
                continue;
            }

            var values = ReadValues(field, occurrences, extension is null && field.OmitsDefault && !type.IsMapEntry, depth);
            var name = extension is null ? field.TextFormatName : NameOf(extension, depth);

            // Only a message value has a list syntax. A repeated option is written once for each item.
            options.AddRange(depth > 0 && values.Count > 1
                ? [new([name], new ProtoList(values))]
                : values.Select(value => new ProtoOption([name], value)));
        }

        return sortByName ? [.. options.OrderBy(static option => option.Name, StringComparer.Ordinal)] : options;
    }

    private static ulong ReadBits(CodedInputStream input, WireType wire) =>
        wire switch { WireType.Fixed32 => input.ReadFixed32(), WireType.Fixed64 => input.ReadFixed64(), _ => input.ReadUInt64() };

    private static string FormatNumber(ProtobufField field, ulong bits) => field.Kind switch
    {
        FieldKind.Bool => bits == 0 ? "false" : "true",
        FieldKind.Double => ProtoLiterals.FormatReal(BitConverter.UInt64BitsToDouble(bits), field.Kind),
        FieldKind.Float => ProtoLiterals.FormatReal(BitConverter.UInt32BitsToSingle((uint)bits), field.Kind),
        FieldKind.Enum when field.Type!.Enum!.Value.FirstOrDefault(value => value.Number == (int)bits) is { } known => known.Name,
        FieldKind.Sint32 or FieldKind.Sint64 => ((long)(bits >> 1) ^ -(long)(bits & 1)).ToString(CultureInfo.InvariantCulture),
        FieldKind.Int32 or FieldKind.Sfixed32 or FieldKind.Enum => ((int)bits).ToString(CultureInfo.InvariantCulture),
        FieldKind.Int64 or FieldKind.Sfixed64 => ((long)bits).ToString(CultureInfo.InvariantCulture),
        _ => bits.ToString(CultureInfo.InvariantCulture),
    };

    private static string MapKey(ProtoValue entry) => entry switch
    {
        ProtoAggregate([(["key"], ProtoString key), ..]) => key.Bytes.ToStringUtf8(),
        ProtoAggregate([(["key"], ProtoWord key), ..]) => key.Text,
        _ => "",
    };

    private string NameOf(ProtobufExtension extension, int depth)
    {
        var name = extension.FullName[1..];
        if (depth > 0)
        {
            return $"[{name}]";
        }

        // protoc binds the first part of a relative name to the innermost scope that has it.
        var isShadowed = scope.Split('.').Skip(2).Contains(name.Split('.')[0])
            || (symbols.FindExtension(name, scope, budget) is { } nearest && nearest.FullName != extension.FullName);
        return isShadowed ? $"(.{name})" : $"({name})";
    }

    private List<ProtoValue> ReadValues(ProtobufField field, IEnumerable<EncodedOption> occurrences, bool omitsDefault, int depth)
    {
        var items = occurrences.SelectMany(one => Unpack(field, one)).ToList();
        if (!field.IsRepeated && items is [.., var last])
        {
            // The occurrences of a singular message are merged, and the last occurrence of a scalar wins.
            items = field.Type?.Message is not null ? [last with { Bytes = [.. items.SelectMany(static one => one.Bytes)] }]
                : omitsDefault && last is { Bits: 0, Bytes: [] } ? []
                : [last];
        }

        var values = items.ConvertAll(item => ReadValue(field, item, depth));
        return field.IsMap ? [.. values.OrderBy(MapKey, StringComparer.Ordinal)] : values;
    }

    private ProtoValue ReadValue(ProtobufField field, EncodedOption item, int depth)
    {
        budget.Check();
        return field.Kind switch
        {
            FieldKind.Message or FieldKind.Group => new ProtoAggregate(Decode(field.Type!, item.Bytes, depth + 1)),
            FieldKind.String or FieldKind.Bytes => new ProtoString(UnsafeByteOperations.UnsafeWrap(item.Bytes)),
            _ => new ProtoWord(FormatNumber(field, item.Bits)),
        };
    }

    private IEnumerable<EncodedOption> Unpack(ProtobufField field, EncodedOption occurrence)
    {
        budget.Check();
        var wire = WireFormat.GetTagWireType(occurrence.Tag);
        if (wire == field.Wire)
        {
            yield return occurrence;
            yield break;
        }

        using var input = field.IsPackable && wire == WireType.LengthDelimited
            ? new CodedInputStream(occurrence.Bytes)
            : throw new FormatException($"the option {field.Name} is not encoded as {field.TypeName}");
        while (!input.IsAtEnd)
        {
            budget.Check();
            yield return occurrence with { Bits = ReadBits(input, field.Wire) };
        }
    }

    private IEnumerable<EncodedOption> Split(byte[] bytes)
    {
        using var input = new CodedInputStream(bytes);
        while (input.ReadTag() is not 0 and var tag)
        {
            budget.Check();
            switch (WireFormat.GetTagWireType(tag))
            {
                case WireType.LengthDelimited:
                    yield return new(tag, 0, input.ReadBytes().ToByteArray());
                    break;
                case WireType.StartGroup:
                    var start = (int)input.Position;
                    input.SkipLastField();
                    yield return new(tag, 0, bytes[start..((int)input.Position - CodedOutputStream.ComputeRawVarint32Size(tag))]);
                    break;
                case var wire:
                    yield return new(tag, ReadBits(input, wire), []);
                    break;
            }
        }
    }

    private sealed record EncodedOption(uint Tag, ulong Bits, byte[] Bytes);
}
