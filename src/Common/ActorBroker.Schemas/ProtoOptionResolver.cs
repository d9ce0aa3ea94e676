using System.Globalization;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Schemas;

/// <summary>
/// Provides a declaration's options in written, normalized or binary form, whichever form the file has. An option that
/// cannot be encoded stays as written, and is an <c>uninterpreted_option</c> in a descriptor.
/// </summary>
internal sealed class ProtoOptionResolver(ProtoFile file, ProtobufSymbols symbols, WorkBudget budget)
{
    public List<ProtoOption> Written(ProtoElement element)
    {
        if (file.WrittenOptions is { } written)
        {
            return written.GetValueOrDefault(element.Node) ?? [];
        }

        return element.Options is { } options
            ? [.. Decode(element, options.ToByteArray(), sortByName: false), .. ProtoElement.Uninterpreted(options).Select(Parse)]
            : [];
    }

    /// <summary>Encoding and decoding the options qualifies their names, merges their parts and gives each value one spelling.</summary>
    public List<ProtoOption> Normalized(ProtoElement element)
    {
        var (bytes, unresolved, _) = Encode(element);
        return [.. Decode(element, bytes, sortByName: true).Concat(unresolved)
            .OrderBy(static option => option.Name.TrimStart('(', '.'), StringComparer.Ordinal)];
    }

    public IMessage? Binary(ProtoElement element)
    {
        if (file.WrittenOptions?.GetValueOrDefault(element.Node) is not { Count: > 0 })
        {
            return element.Options;
        }

        var (bytes, unresolved, _) = Encode(element);
        var options = element.OptionsType.Parser.ParseFrom(bytes);
        foreach (var option in unresolved)
        {
            foreach (var value in option.Value.AsItems())
            {
                ProtoElement.Uninterpreted(options).Add(ToUninterpreted(option.Path, value));
            }
        }

        return options;
    }

    public string? FindError(ProtoElement element) => Encode(element).Error;

    private static ProtobufType TypeOf(ProtoElement element) => ProtoBuiltIns.Options.Types["." + element.OptionsType.FullName];

    private List<ProtoOption> Decode(ProtoElement element, byte[] bytes, bool sortByName) =>
        bytes.Length == 0 ? [] : new ProtoOptionDecoder(symbols, element.Scope, sortByName, budget).Decode(TypeOf(element), bytes);

    private (byte[] Bytes, List<ProtoOption> Unresolved, string? Error) Encode(ProtoElement element)
    {
        var encoder = new ProtoOptionEncoder(symbols, element.Scope, budget);
        var (bytes, unresolved) = (new List<byte>(), new List<ProtoOption>());
        foreach (var option in Written(element))
        {
            if (encoder.Encode(TypeOf(element), option) is { } encoded)
            {
                bytes.AddRange(encoded);
            }
            else
            {
                unresolved.Add(option);
            }
        }

        return ([.. bytes], unresolved, encoder.Error);
    }

    private UninterpretedOption ToUninterpreted(string[] path, ProtoValue value)
    {
        var text = new ProtoTextWriter(budget).Write(value).ToString();
        UninterpretedOption option = value switch
        {
            ProtoString quoted => new() { StringValue = quoted.Bytes },
            ProtoAggregate => new() { AggregateValue = text[1..^1] },
            _ when ProtoLiterals.IsIdentifier(text) => new() { IdentifierValue = text },
            _ when ProtoLiterals.ParseInteger(text, FieldKind.Uint64) is { } number => new() { PositiveIntValue = (ulong)number },
            _ when ProtoLiterals.ParseInteger(text, FieldKind.Int64) is { } number => new() { NegativeIntValue = (long)number },
            _ => new() { DoubleValue = ProtoLiterals.ParseReal(text)!.Value },
        };
        option.Name.AddRange(path.Select(static part =>
            new UninterpretedOption.Types.NamePart { NamePart_ = part.Trim('(', ')'), IsExtension = ProtoOption.IsExtension(part) }));
        return option;
    }

    private ProtoOption Parse(UninterpretedOption option)
    {
        var name = string.Join('.', option.Name.Select(static part => part.IsExtension ? $"({part.NamePart_})" : part.NamePart_));
        var value = option switch
        {
            { HasStringValue: true } => ProtoLiterals.Quote(option.StringValue),
            { HasAggregateValue: true } => $"{{{option.AggregateValue}\n}}",
            { HasPositiveIntValue: true } => option.PositiveIntValue.ToString(CultureInfo.InvariantCulture),
            { HasNegativeIntValue: true } => option.NegativeIntValue.ToString(CultureInfo.InvariantCulture),
            { HasDoubleValue: true } => ProtoLiterals.FormatReal(option.DoubleValue, FieldKind.Double),
            _ => option.IdentifierValue,
        };
        var tokens = new ProtoTokenizer($"the option {name}", $"{name} = {value}", budget);
        var parsed = new ProtoOptionParser(tokens, budget).ReadOption();
        return tokens.Next.Length == 0 ? parsed : throw tokens.Unexpected("the end of the value");
    }
}
