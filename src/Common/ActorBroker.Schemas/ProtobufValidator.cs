using Google.Protobuf.Reflection;

namespace ActorBroker.Schemas;

/// <summary>Applies the language rules that parsing and linking leave out, because decoding does not depend on them.</summary>
internal sealed class ProtobufValidator(ProtoFile file, ProtobufSymbols symbols, WorkBudget budget)
{
    private readonly ProtoOptionResolver options = new(file, symbols, budget);
    private readonly ProtoFeatures features = new(file, symbols, budget);

    public void Validate()
    {
        var names = new HashSet<string>();
        foreach (var element in file.Elements(budget))
        {
            var error = element.Node switch
            {
                _ when element.Name is not null && !names.Add(element.FullName) => "the name is defined twice; rename one declaration",
                FileDescriptorProto descriptor => CheckFile(descriptor),
                DescriptorProto message =>
                    CheckNumbers(message) ?? CheckMembers(message, element.Scope) ?? CheckMapEntry(symbols.Types[element.FullName]),
                EnumDescriptorProto type => CheckEnum(type, element),
                FieldDescriptorProto field => CheckField(field, element.Scope) ?? CheckExtension(field, element),
                MethodDescriptorProto method =>
                    CheckMessageName(method.InputType, element.Scope) ?? CheckMessageName(method.OutputType, element.Scope),
                _ => null,
            } ?? options.FindError(element) ?? (file.UsesEditions ? features.FindError(element) : null);
            if (error is not null)
            {
                throw element.Error(error);
            }
        }
    }

    private static string? FirstDuplicate(IEnumerable<string> names)
    {
        var seen = new HashSet<string>();
        return names.FirstOrDefault(name => !seen.Add(name));
    }

    private static string? CheckReservedNames(IList<string> reserved, IEnumerable<string> used) =>
        FirstDuplicate(reserved.Concat(used.Distinct())) is { } name ? $"the name '{name}' is already reserved; use another name" : null;

    private static string? CheckMapEntry(ProtobufType type) => type switch
    {
        { IsMapEntry: false } => null,
        { HasMapEntryFields: false } => "a map needs an integer, bool or string key, a singular value and nothing else",
        _ => type.Fields[2].Type?.Enum?.Value is [{ Number: not 0 }, ..] ? "an enum in a map must start with a value numbered 0" : null,
    };

    private string? CheckFile(FileDescriptorProto descriptor)
    {
        var isEmpty = descriptor is { Syntax: "", Package: "", Dependency.Count: 0 }
            && file.WrittenOptions is not { Count: > 0 } && !file.Elements(budget).Skip(1).Any();
        return isEmpty ? "it declares nothing; send .proto text or a base64 FileDescriptorProto" : null;
    }

    private string? CheckNumbers(DescriptorProto message) => CheckRanges(
        message.ReservedRange.Select(static range => new NumberUse(range.Start, range.End - 1, "the reserved range"))
            .Concat(message.ExtensionRange.Select(static range => new NumberUse(range.Start, range.End - 1, "the extension range")))
            .Concat(message.Field.Select(static field => new NumberUse(field.Number, field.Number, field.Name))),
        1,
        message.Options?.MessageSetWireFormat == true ? int.MaxValue : ProtobufField.MaxNumber);

    private string? CheckRanges(IEnumerable<NumberUse> uses, int min, int max)
    {
        NumberUse? previous = null;
        foreach (var use in uses.OrderBy(static use => use.First))
        {
            budget.Check();
            if (use.First < min || use.Last > max || use.First > use.Last)
            {
                return $"{use} must be ascending and between {min} and {max}";
            }

            if (use.First <= previous?.Last)
            {
                return $"{use} overlaps {previous}; use other numbers";
            }

            previous = use;
        }

        return null;
    }

    private string? CheckMembers(DescriptorProto message, string scope)
    {
        var used = message.Field.Where(static field => field.HasOneofIndex).Select(static field => field.OneofIndex).ToHashSet();
        if (message.OneofDecl.Where((_, index) => !used.Contains(index)).FirstOrDefault() is { } empty)
        {
            return $"the oneof '{empty.Name}' needs at least one field";
        }

        if (file.IsProto3 && message.ExtensionRange.Count > 0)
        {
            return "proto3 has no extension ranges; remove them or use proto2";
        }

        return features.RequiresUniqueJsonNames(new(message, scope))
            && FirstDuplicate(message.Field.Select(static field => field.JsonName)) is { } jsonName
            ? $"two fields have the JSON name '{jsonName}'; rename one"
            : CheckReservedNames(message.ReservedName, message.Field.Select(static field => field.Name));
    }

    private string? CheckEnum(EnumDescriptorProto type, ProtoElement element)
    {
        var isOpen = !features.IsClosed(symbols.Types[element.FullName]);
        if (type.Value.Count == 0 || (isOpen && type.Value[0].Number != 0))
        {
            return isOpen ? "an open or proto3 enum must start with a value numbered 0" : "an enum needs at least one value";
        }

        var distinct = type.Value.DistinctBy(static value => value.Number).ToList();
        if (distinct.Count < type.Value.Count && options.Binary(element) is not EnumOptions { AllowAlias: true })
        {
            return "two values have the same number; renumber one, or add 'option allow_alias = true;'";
        }

        var uses = type.ReservedRange.Select(static range => new NumberUse(range.Start, range.End, "the reserved range"))
            .Concat(distinct.Select(static value => new NumberUse(value.Number, value.Number, value.Name)));
        return CheckRanges(uses, int.MinValue, int.MaxValue)
            ?? CheckReservedNames(type.ReservedName, type.Value.Select(static value => value.Name));
    }

    private string? CheckField(FieldDescriptorProto descriptor, string scope)
    {
        var type = descriptor.TypeName.Length > 0 ? symbols.FindType(descriptor.TypeName, scope, budget) : null;
        var field = new ProtobufField(descriptor, type, file.IsProto3);
        return descriptor switch
        {
            { Number: >= 19_000 and <= 19_999 } => "the numbers 19000 to 19999 are reserved for Protobuf itself; use another number",
            { Options.Packed: true } when !field.IsPackable => "only repeated numbers, Booleans and enums can be packed",
            { HasDefaultValue: true } when file.IsProto3 => "proto3 has no explicit defaults; remove the default or use proto2",
            { HasDefaultValue: true } when field.IsRepeated || type?.Message is not null => "only a singular scalar or enum has a default",
            { HasDefaultValue: true } when type?.Enum?.Value.All(value => value.Name != descriptor.DefaultValue) == true =>
                $"the default '{descriptor.DefaultValue}' is not a value of {field.TypeName}",
            { Extendee: "" } when file.IsProto3 && type?.Enum is not null && features.IsClosed(type) =>
                $"a proto3 message cannot use the closed or proto2 enum {field.TypeName}",
            _ when type is { IsMapEntry: true } && !field.IsRepeated => $"{field.TypeName} is a map entry; use map<key, value>",
            _ => type is null ? null : CheckVisible(type),
        };
    }

    private string? CheckExtension(FieldDescriptorProto field, ProtoElement element)
    {
        if (field.Extendee.Length == 0)
        {
            return null;
        }

        if (CheckMessageName(field.Extendee, element.Scope) is { } error)
        {
            return error;
        }

        var extendee = symbols.FindType(field.Extendee, element.Scope, budget)!;
        return field switch
        {
            { Label: FieldDescriptorProto.Types.Label.Required } => "an extension cannot be required",
            _ when file.IsProto3 && extendee.File.Scope != ".google.protobuf" => "proto3 allows extensions only to define options",
            _ when !extendee.Message!.ExtensionRange.Any(range => range.Start <= field.Number && field.Number < range.End) =>
                $"the number {field.Number} is not in an extension range of {field.Extendee}",
            _ when symbols.ExtensionsByNumber.GetValueOrDefault((extendee.FullName, field.Number))?.FullName != element.FullName =>
                $"another extension of {field.Extendee} has the number {field.Number}",
            _ => null,
        };
    }

    private string? CheckMessageName(string name, string scope) => symbols.FindType(name, scope, budget) is { Message: not null } type
        ? CheckVisible(type)
        : $"the message '{name}' is not defined; define or import it";

    private string? CheckVisible(ProtobufType type) =>
        symbols.VisibleFiles.Contains(type.File) ? null : $"{type.FullName[1..]} is defined in '{type.File.Path}'; import that file";

    private sealed record NumberUse(int First, int Last, string Owner)
    {
        public override string ToString() => First == Last ? $"{Owner} ({First})" : $"{Owner} ({First} to {Last})";
    }
}
