using System.Globalization;
using Google.Protobuf.Reflection;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Schemas;

/// <summary>
/// Parses the options, reservations and extension ranges of one file, because protobuf-net reorders them and rejects
/// valid forms. Each is replaced by a numbered placeholder option, which shows afterwards what declaration it belongs to.
/// </summary>
internal sealed class ProtoStatements(ProtoTokenizer tokens, WorkBudget budget)
{
    private readonly ProtoOptionParser parser = new(tokens, budget);
    private readonly List<Action<ProtoFile, ProtoElement>> deferred = [];
    private readonly Dictionary<string, List<ProtoOption>> groupOptions = [];

    /// <summary>Reads the rest of an <c>option</c>, <c>reserved</c> or <c>extensions</c> statement and returns its placeholder.</summary>
    public string ReadStatement(string keyword, bool usesEditions)
    {
        var placeholder = keyword switch
        {
            "option" => DeferOptions([parser.ReadOption()]),
            "reserved" when ProtoTokenizer.IsString(tokens.Next) => usesEditions
                ? throw tokens.Error("editions reserve names without quotes")
                : ReadReservedNames(() => parser.ReadString().ToStringUtf8()),
            "reserved" when usesEditions && ProtoLiterals.IsIdentifier(tokens.Next) => ReadReservedNames(tokens.Take),
            "reserved" => ReadReservedRanges(),
            _ => ReadExtensionRanges(),
        };
        tokens.Expect(";");
        return $"option {placeholder};";
    }

    /// <summary>Reads the options after a square bracket and returns their placeholder. That of a group belongs in its body.</summary>
    public string ReadBracketed()
    {
        var options = parser.ReadBracketed();
        return tokens.Next == "{" ? Defer((_, group) => groupOptions[group.FullName] = options) : DeferOptions(options);
    }

    /// <summary>Returns the placeholder for <c>export</c> or <c>local</c>, which belongs in the declaration's body.</summary>
    public string DeferVisibility(string keyword) => Defer((_, element) => ProtoEditions.SetVisibility(element.Node, keyword));

    /// <summary>Replaces the placeholders in the parsed file.</summary>
    public void Restore(ProtoFile file)
    {
        foreach (var element in file.Elements(budget))
        {
            if (element.Node is FieldDescriptorProto field)
            {
                // protobuf-net's JSON names differ from protoc's for some underscores.
                field.ClearJsonName();
                if (field.Type == FieldKind.Group && groupOptions.Remove($"{element.Scope}.{field.TypeName}", out var options))
                {
                    AddOptions(file, element, options);
                }
            }

            if (deferred.Count > 0 && element.Options is { } marked && ProtoElement.Uninterpreted(marked) is { Count: > 0 } placeholders)
            {
                element.Options = null;
                foreach (var placeholder in placeholders)
                {
                    deferred[int.Parse(placeholder.AggregateValue, CultureInfo.InvariantCulture)](file, element);
                }
            }
        }
    }

    private static void AddOptions(ProtoFile file, ProtoElement element, List<ProtoOption> options)
    {
        file.WrittenOptions!.TryAdd(element.Node, []);
        foreach (var option in options)
        {
            // The first two are not really options, and the other two affect the wire format.
            switch (element.Node, option.Path)
            {
                case (FieldDescriptorProto field, ["default"]):
                    var stored = ProtoLiterals.FormatDefault(option.Value, field.TypeName.Length > 0 ? FieldKind.Enum : field.Type);
                    field.DefaultValue = stored is not null && !field.HasDefaultValue
                        ? stored
                        : throw element.Error("the default must be a single value of the field's type");
                    continue;
                case (FieldDescriptorProto field, ["json_name"]):
                    field.JsonName = option.Value is ProtoString name && !field.HasJsonName
                        ? name.Bytes.ToStringUtf8()
                        : throw element.Error("json_name must be a single string");
                    continue;
                case (FieldDescriptorProto field, ["packed"]):
                    field.Options = new() { Packed = option.Value is ProtoWord("true") };
                    break;
                case (DescriptorProto message, ["map_entry"]):
                    message.Options = new() { MapEntry = option.Value is ProtoWord("true") };
                    break;
            }

            file.WrittenOptions[element.Node].Add(option);
        }
    }

    private static DescriptorProto AsMessage(ProtoElement element, string keyword) =>
        element.Node as DescriptorProto ?? throw element.Error($"'{keyword}' is not allowed here; move it into a message");

    private string Defer(Action<ProtoFile, ProtoElement> apply)
    {
        deferred.Add(apply);
        return $"(n) = {deferred.Count - 1}";
    }

    private string DeferOptions(List<ProtoOption> options) => Defer((file, element) => AddOptions(file, element, options));

    private string ReadReservedNames(Func<string> readName)
    {
        var names = parser.ReadList(readName);
        return Defer((_, element) =>
            ((element.Node as EnumDescriptorProto)?.ReservedName ?? AsMessage(element, "reserved").ReservedName).AddRange(names));
    }

    private string ReadReservedRanges()
    {
        var ranges = parser.ReadList(ReadRange);
        return Defer((_, element) =>
        {
            foreach (var (first, last) in ranges)
            {
                if (element.Node is EnumDescriptorProto type)
                {
                    type.ReservedRange.Add(new EnumDescriptorProto.Types.EnumReservedRange { Start = first, End = last ?? int.MaxValue });
                }
                else
                {
                    AsMessage(element, "reserved").ReservedRange
                        .Add(new DescriptorProto.Types.ReservedRange { Start = first, End = (last ?? ProtobufField.MaxNumber) + 1 });
                }
            }
        });
    }

    private string ReadExtensionRanges()
    {
        var ranges = parser.ReadList(ReadRange);
        var options = tokens.TryTake("[") ? parser.ReadBracketed() : [];
        return Defer((file, element) =>
        {
            foreach (var (first, last) in ranges)
            {
                var range = new DescriptorProto.Types.ExtensionRange { Start = first, End = (last ?? ProtobufField.MaxNumber) + 1 };
                AsMessage(element, "extensions").ExtensionRange.Add(range);
                file.WrittenOptions![range] = options;
            }
        });
    }

    /// <summary>Returns inclusive bounds, with null for <c>max</c>.</summary>
    private (int First, int? Last) ReadRange()
    {
        var first = ReadNumber();
        return (first, !tokens.TryTake("to") ? first : tokens.TryTake("max") ? null : ReadNumber());
    }

    private int ReadNumber() =>
        (int?)ProtoLiterals.ParseInteger(tokens.Take(), FieldKind.Int32) ?? throw tokens.Error("expected a 32-bit integer");
}
