using Google.Protobuf.Reflection;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label;

namespace ActorBroker.Schemas;

/// <summary>Rejects descriptors that no .proto text can express, so that printing never changes a schema's meaning.</summary>
internal static class ProtoStructure
{
    public static void Check(ProtoFile file, WorkBudget budget)
    {
        foreach (var element in file.Elements(budget))
        {
            var error = element.Node switch
            {
                _ when element.Name is { } name && !ProtoLiterals.IsIdentifier(name) => InvalidName(name),
                FieldDescriptorProto { Label: Label.Required } or FieldDescriptorProto { Type: FieldKind.Group }
                    or FieldDescriptorProto { Proto3Optional: true } when file.UsesEditions =>
                    "editions have no groups and no label but repeated; set features instead",
                FileDescriptorProto descriptor => CheckFile(descriptor, file.Scope),
                DescriptorProto message => CheckMessage(message),
                FieldDescriptorProto field => CheckField(field, file.IsProto3),
                MethodDescriptorProto method => CheckName(method.InputType) ?? CheckName(method.OutputType),
                _ => null,
            } ?? (file.UsesEditions ? CheckReservedNames(element) : null);
            if (error is not null)
            {
                throw element.Error(error);
            }
        }
    }

    private static string InvalidName(string name) =>
        $"'{name}' is not a valid name; use up to {ProtoTokenizer.MaxNameLength} ASCII letters, underscores and non-leading digits";

    private static string? CheckName(string name) => ProtoLiterals.IsTypeName(name) ? null : InvalidName(name);

    /// <summary>Editions write reserved names without quotes.</summary>
    private static string? CheckReservedNames(ProtoElement element) =>
        ((element.Node as DescriptorProto)?.ReservedName ?? (element.Node as EnumDescriptorProto)?.ReservedName)
            ?.FirstOrDefault(static name => !ProtoLiterals.IsIdentifier(name)) is { } invalid ? InvalidName(invalid) : null;

    private static string? CheckExtensions(IEnumerable<FieldDescriptorProto> fields) =>
        fields.Select(static field => field.HasOneofIndex ? "an extension cannot be in a oneof" : CheckName(field.Extendee))
            .FirstOrDefault(static error => error is not null);

    private static string? CheckFile(FileDescriptorProto file, string scope)
    {
        if (file.PublicDependency.Concat(file.WeakDependency).Any(index => (uint)index >= file.Dependency.Count))
        {
            return "the index of a public or weak import is out of range";
        }

        return scope.Length > 0 && !ProtoLiterals.IsTypeName(scope) ? InvalidName(file.Package) : CheckExtensions(file.Extension);
    }

    private static string? CheckMessage(DescriptorProto message) =>
        message.Field.FirstOrDefault(field => field.HasOneofIndex && (uint)field.OneofIndex >= message.OneofDecl.Count) is { } orphan
            ? $"the oneof of the field '{orphan.Name}' is not declared"
            : CheckExtensions(message.Extension);

    private static string? CheckField(FieldDescriptorProto field, bool isProto3) => field switch
    {
        _ when !Enum.IsDefined(field.Label) => "the label is not valid",
        { HasOneofIndex: true, Label: not Label.Optional } => "a field in a oneof cannot be repeated or required",
        { Label: Label.Required } or { Type: FieldKind.Group } when isProto3 => "proto3 has no required fields and no groups",
        { TypeName.Length: > 0 } => CheckName(field.TypeName),
        _ => field.HasType && Enum.IsDefined(field.Type) ? null : "the field needs a type",
    };
}
