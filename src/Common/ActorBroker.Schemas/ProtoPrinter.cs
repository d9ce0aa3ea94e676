using Google.Protobuf;
using Google.Protobuf.Reflection;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Schemas;

/// <summary>Prints a file's canonical text. A schema's GUID is a hash of this text, so the layout must stay as it is.</summary>
internal sealed class ProtoPrinter(ProtoFile file, ProtobufSymbols symbols, bool normalize, WorkBudget budget)
{
    private readonly ProtoTextWriter output = new(budget);
    private readonly ProtoOptionResolver options = new(file, symbols, budget);

    /// <summary>The groups and map entries, which are printed as part of their fields.</summary>
    private readonly Dictionary<FieldDescriptorProto, ProtobufType> inlineTypes = new(ReferenceEqualityComparer.Instance);

    public string Print()
    {
        var (descriptor, scope) = (file.Descriptor, file.Scope);
        var messages = InlineTypes(descriptor.MessageType, descriptor.Extension, scope);
        output.WriteLine(file.UsesEditions
            ? $"edition = \"{ProtoEditions.NameOf(descriptor.Edition)}\";"
            : $"syntax = \"{(file.IsProto3 ? "proto3" : "proto2")}\";");
        if (descriptor.Package.Length > 0)
        {
            output.WriteLine($"package {descriptor.Package};");
        }

        PrintImports(descriptor);
        output.WriteSection(OptionsOf(descriptor, scope), PrintOption);
        PrintTypes(messages, descriptor.EnumType, scope);
        PrintExtensions(descriptor.Extension, scope);
        output.WriteSection(descriptor.Service, service => PrintService(service, scope));
        return output.ToString();
    }

    private static string FormatRange(int first, int last, int max) =>
        first == last ? $"{first}" : last >= max ? $"{first} to max" : $"{first} to {last}";

    private IEnumerable<T> Sorted<T>(IEnumerable<T> items, Func<T, long> key) => normalize ? items.OrderBy(key) : items;

    private IEnumerable<T> Sorted<T>(IEnumerable<T> items, Func<T, string> key) =>
        normalize ? items.OrderBy(key, StringComparer.Ordinal) : items;

    private List<ProtoOption> OptionsOf(IMessage node, string scope) =>
        normalize ? options.Normalized(new(node, scope)) : options.Written(new(node, scope));

    private string TypeName(string name, string scope) =>
        normalize && symbols.Qualify(name, scope, budget) is { Length: <= ProtoTokenizer.MaxNameLength } qualified ? qualified : name;

    private string TypeName(FieldDescriptorProto field, string scope) =>
        field.TypeName.Length > 0 ? TypeName(field.TypeName, scope) : ProtoLiterals.Keyword(field.Type);

    /// <summary>Assigns groups and map entries to their fields, and returns the remaining messages.</summary>
    private List<DescriptorProto> InlineTypes(IList<DescriptorProto> messages, IEnumerable<FieldDescriptorProto> fields, string scope)
    {
        // A client that registers a descriptor counts map entries in its message indexes. Hiding one must not move a message.
        var groups = fields.Where(static field => field.Type == FieldKind.Group).Select(static field => field.Name).ToHashSet();
        var hideEntries = normalize || messages.Where(one => !groups.Contains(one.Name.ToLowerInvariant()))
            .SkipWhile(static one => one.Options?.MapEntry != true).All(static one => one.Options?.MapEntry == true);
        var remaining = new HashSet<DescriptorProto>(messages, ReferenceEqualityComparer.Instance);
        foreach (var field in fields.Where(static field => field.Type is FieldKind.Group or FieldKind.Message))
        {
            var type = symbols.FindType(field.TypeName, scope, budget)!;
            var isInline = field.Type == FieldKind.Group
                ? field.Name == type.Message!.Name.ToLowerInvariant()
                : type.IsEntryOf(field) && (hideEntries || file.IsImplicitMapEntry(type.Message!));
            if (isInline && remaining.Remove(type.Message!))
            {
                inlineTypes[field] = type;
            }
            else if (field.Type == FieldKind.Group)
            {
                throw new ProtoElement(field, scope).Error("a group needs a message of the same name in the same scope");
            }
        }

        return [.. messages.Where(remaining.Contains)];
    }

    private void PrintImports(FileDescriptorProto descriptor)
    {
        var (exported, weak) = (descriptor.PublicDependency.ToHashSet(), descriptor.WeakDependency.ToHashSet());
        var imports = descriptor.Dependency
            .Select((path, index) => (Path: path, Modifier: exported.Contains(index) ? "public " : weak.Contains(index) ? "weak " : ""))
            .Concat(ProtoEditions.OptionImportsOf(file).Select(static path => (Path: path, Modifier: "option ")));
        output.WriteSection(
            Sorted(imports.Distinct(), static import => import.Path)
                .OrderBy(static import => import.Modifier == "option ").ThenBy(static import => import.Modifier, StringComparer.Ordinal),
            import => output.WriteLine($"import {import.Modifier}{ProtoLiterals.Quote(import.Path)};"));
    }

    private void PrintOption(ProtoOption option) => output.Write("option ").Write(option).WriteLine(";");

    private string VisibilityOf(IMessage type) => ProtoEditions.VisibilityOf(file, type) is { } keyword ? keyword + " " : "";

    private void PrintTypes(List<DescriptorProto> messages, IList<EnumDescriptorProto> enums, string scope)
    {
        if (messages.Count + enums.Count > 0)
        {
            output.WriteLine();
        }

        foreach (var message in messages)
        {
            output.Write($"{VisibilityOf(message)}message {message.Name}").WriteBlock(() => PrintMessageBody(message, scope)).WriteLine();
        }

        foreach (var type in enums)
        {
            output.Write($"{VisibilityOf(type)}enum {type.Name}").WriteBlock(() => PrintEnumBody(type, scope)).WriteLine();
        }
    }

    private void PrintMessageBody(DescriptorProto message, string outerScope)
    {
        var scope = $"{outerScope}.{message.Name}";
        var nested = InlineTypes(message.NestedType, message.Field.Concat(message.Extension), scope);
        var byOneof = Sorted(message.Field, static field => field.Number).ToLookup(ProtobufField.OneofIndexOf);
        PrintReserved(
            message.ReservedRange.Select(static range => (range.Start, range.End - 1)), message.ReservedName, ProtobufField.MaxNumber);
        output.WriteSection(OptionsOf(message, outerScope), PrintOption);
        PrintFields(byOneof[null].Where(static field => field.Type != FieldKind.Group), scope);
        output.WriteSection(
            byOneof.Where(static fields => fields.Key is not null),
            fields => PrintOneof(message.OneofDecl[fields.Key!.Value], fields, scope));
        PrintFields(byOneof[null].Where(static field => field.Type == FieldKind.Group), scope);
        output.WriteSection(Sorted(message.ExtensionRange, static range => range.Start), range => output
            .Write($"extensions {FormatRange(range.Start, range.End - 1, ProtobufField.MaxNumber)}")
            .WriteBracketed(OptionsOf(range, scope))
            .WriteLine(";"));
        PrintTypes(nested, message.EnumType, scope);
        PrintExtensions(message.Extension, scope);
    }

    private void PrintOneof(OneofDescriptorProto oneof, IEnumerable<FieldDescriptorProto> fields, string scope) =>
        output.Write($"oneof {oneof.Name}").WriteBlock(() =>
        {
            output.WriteSection(OptionsOf(oneof, scope), PrintOption);
            PrintFields(fields, scope);
        }).WriteLine();

    private void PrintReserved(IEnumerable<(int First, int Last)> ranges, IEnumerable<string> names, int max) => output.WriteSection(
        Sorted(ranges, static range => range.First).Select(range => FormatRange(range.First, range.Last, max))
            .Concat(Sorted(names, static name => name).Select(name => file.UsesEditions ? name : ProtoLiterals.Quote(name))),
        item => output.WriteLine($"reserved {item};"));

    private void PrintFields(IEnumerable<FieldDescriptorProto> fields, string scope) => output.WriteSection(fields, field =>
    {
        var label = ProtobufField.WrittenLabelOf(field, file.IsProto3 || file.UsesEditions) is { } written
            ? ProtoLiterals.Keyword(written) + " "
            : "";
        var inline = inlineTypes.GetValueOrDefault(field);
        var declaration = inline switch
        {
            null => $"{label}{TypeName(field, scope)} {field.Name}",
            _ when field.Type == FieldKind.Group => $"{label}group {inline.Message!.Name}",
            _ => $"map<{TypeName(inline.Fields[1].Descriptor, scope)}, {TypeName(inline.Fields[2].Descriptor, scope)}> {field.Name}",
        };
        output.Write($"{declaration} = {field.Number}").WriteBracketed([.. OptionsOf(field, scope), .. PseudoOptions(field, scope)]);
        if (field.Type == FieldKind.Group)
        {
            output.WriteBlock(() => PrintMessageBody(inline!.Message!, scope)).WriteLine();
        }
        else
        {
            output.WriteLine(";");
        }
    });

    private static IEnumerable<ProtoOption> PseudoOptions(FieldDescriptorProto field, string scope)
    {
        if (field.HasDefaultValue)
        {
            yield return new(["default"], ProtoLiterals.ParseDefault(field.DefaultValue, field.Type)
                ?? throw new ProtoElement(field, scope).Error("the default must be a value of the field's type"));
        }

        if (field.JsonName != ProtoLiterals.JsonName(field.Name))
        {
            yield return new(["json_name"], new ProtoString(ByteString.CopyFromUtf8(field.JsonName)));
        }
    }

    private void PrintEnumBody(EnumDescriptorProto type, string outerScope)
    {
        var scope = $"{outerScope}.{type.Name}";
        PrintReserved(type.ReservedRange.Select(static range => (range.Start, range.End)), type.ReservedName, int.MaxValue);
        output.WriteLine();
        OptionsOf(type, outerScope).ForEach(PrintOption);

        // A leading zero stays before negative numbers, as proto3 and map values require.
        long Rank(EnumValueDescriptorProto value) => value.Number == 0 && type.Value[0].Number == 0 ? long.MinValue : value.Number;
        foreach (var value in Sorted(Sorted(type.Value, static value => value.Name), Rank))
        {
            output.Write($"{value.Name} = {value.Number}").WriteBracketed(OptionsOf(value, scope)).WriteLine(";");
        }
    }

    private void PrintExtensions(IEnumerable<FieldDescriptorProto> extensions, string scope)
    {
        var blocks = Sorted(extensions, static field => field.Number).GroupBy(field => TypeName(field.Extendee, scope));
        output.WriteSection(
            Sorted(blocks, static block => block.Key),
            block => output.Write($"extend {block.Key}").WriteBlock(() => PrintFields(block, scope)).WriteLine());
    }

    private void PrintService(ServiceDescriptorProto service, string scope) => output.Write($"service {service.Name}").WriteBlock(() =>
    {
        output.WriteSection(OptionsOf(service, scope), PrintOption);
        output.WriteSection(service.Method, method => PrintMethod(method, $"{scope}.{service.Name}"));
    }).WriteLine();

    private void PrintMethod(MethodDescriptorProto method, string scope)
    {
        output.Write($"rpc {method.Name} ({(method.ClientStreaming ? "stream " : "")}{TypeName(method.InputType, scope)})");
        output.Write($" returns ({(method.ServerStreaming ? "stream " : "")}{TypeName(method.OutputType, scope)})");
        if (OptionsOf(method, scope) is { Count: > 0 } methodOptions)
        {
            output.WriteBlock(() => output.WriteSection(methodOptions, PrintOption));
        }

        output.WriteLine(";");
    }
}
