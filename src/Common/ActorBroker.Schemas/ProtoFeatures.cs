using Google.Protobuf.Reflection;
using static Google.Protobuf.Reflection.FeatureSet.Types;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label;

namespace ActorBroker.Schemas;

/// <summary>Resolves the features of a file that uses editions. Those that affect encoding are set on the file or in place.</summary>
internal sealed class ProtoFeatures(ProtoFile file, ProtobufSymbols symbols, WorkBudget budget)
{
    private readonly ProtoOptionResolver options = new(file, symbols, budget);
    private readonly Dictionary<ProtoFile, ProtoFeatures> imports = [];

    private FeatureSet OfFile => field ??= DeclaredOn(new(file.Descriptor, file.Scope));

    /// <summary>Returns the proto2 or proto3 field that has the same encoding, so that the codecs need not know editions.</summary>
    public ProtobufField Resolve(FieldDescriptorProto declared, string scope, ProtobufType? type)
    {
        var features = Effective(new(declared, scope));
        var inMap = type is { IsMapEntry: true } || symbols.Types.GetValueOrDefault(scope) is { IsMapEntry: true };
        var descriptor = declared.Clone();
        descriptor.Options ??= new();
        descriptor.Options.Packed = features.RepeatedFieldEncoding != RepeatedFieldEncoding.Expanded;
        if (features.MessageEncoding == MessageEncoding.Delimited && type?.Message is not null && !inMap)
        {
            descriptor.Type = FieldKind.Group;
        }

        if (features.FieldPresence == FieldPresence.LegacyRequired && descriptor.Label == Label.Optional && !inMap)
        {
            descriptor.Label = Label.Required;
        }

        return new(descriptor, type, features.FieldPresence == FieldPresence.Implicit && type?.Message is null && declared.Extendee == "");
    }

    /// <summary>Returns whether an enum of any file and syntax rejects unknown numbers.</summary>
    public bool IsClosed(ProtobufType type)
    {
        if (!type.File.UsesEditions)
        {
            return !type.File.IsProto3;
        }

        imports.TryAdd(type.File, new(type.File, symbols, budget));
        return imports[type.File].Effective(new(type.Enum!, type.File.Scope)).EnumType == EnumType.Closed;
    }

    public bool RequiresUniqueJsonNames(ProtoElement message)
    {
        if (!file.UsesEditions)
        {
            return file.IsProto3;
        }

        // A message inherits this feature from the messages around it.
        var format = DeclaredOn(message).JsonFormat;
        return format != JsonFormat.Unknown ? format == JsonFormat.Allow
            : symbols.Types.GetValueOrDefault(message.Scope)?.Message is { } outer
                ? RequiresUniqueJsonNames(new(outer, message.Scope[..message.Scope.LastIndexOf('.')]))
            : OfFile.JsonFormat != JsonFormat.LegacyBestEffort;
    }

    /// <summary>Returns why a declaration's features are invalid, or null.</summary>
    public string? FindError(ProtoElement element)
    {
        var own = DeclaredOn(element);
        var isForFields = own.HasFieldPresence || own.HasRepeatedFieldEncoding || own.HasMessageEncoding || own.HasUtf8Validation;
        return element.Node switch
        {
            FileDescriptorProto => own.FieldPresence == FieldPresence.LegacyRequired ? "LEGACY_REQUIRED can be set only on a field" : null,
            not EnumDescriptorProto when own.HasEnumType => "features.enum_type can be set only on a file or an enum",
            FieldDescriptorProto field => CheckField(field, element.Scope, own),
            _ => isForFields ? "the features of fields can be set only on a file or a field" : null,
        };
    }

    private string? CheckField(FieldDescriptorProto declared, string scope, FeatureSet own)
    {
        var type = declared.TypeName.Length > 0 ? symbols.FindType(declared.TypeName, scope, budget) : null;
        var field = Resolve(declared, scope, type);
        return declared switch
        {
            // protoc copies a map's features to the fields of its entry.
            _ when symbols.Types.GetValueOrDefault(scope) is { IsMapEntry: true } => null,
            { Options.HasPacked: true } => "editions have no option packed; set features.repeated_field_encoding instead",
            _ when own.HasFieldPresence && (field.IsRepeated || declared.HasOneofIndex || declared.Extendee != "") =>
                "features.field_presence cannot be set on a repeated field, in a oneof or on an extension",
            _ when own.FieldPresence == FieldPresence.Implicit && type?.Message is not null => "a message cannot have implicit presence",
            _ when own.HasRepeatedFieldEncoding && !field.IsRepeated => "only a repeated field has features.repeated_field_encoding",
            _ when own.HasMessageEncoding && (type?.Message is null || field.IsMap) => "only a message field has features.message_encoding",
            { HasDefaultValue: true } when field.OmitsDefault => "a field with implicit presence cannot have a default",
            _ when field.OmitsDefault && type is not null && IsClosed(type) => "a field with implicit presence needs an open enum",
            _ => null,
        };
    }

    private FeatureSet Effective(ProtoElement element)
    {
        var features = OfFile.Clone();
        features.MergeFrom(DeclaredOn(element));
        return features;
    }

    private FeatureSet DeclaredOn(ProtoElement element) =>
        (options.Binary(element) is { } all ? all.Descriptor.FindFieldByName("features").Accessor.GetValue(all) : null) as FeatureSet
            ?? new();
}
