using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace ActorBroker.Schemas;

/// <summary>A linked message or enum. Google.Protobuf has no dynamic messages, so the codecs walk these.</summary>
internal sealed class ProtobufType(string fullName, ProtoFile file)
{
    private static readonly Dictionary<string, MessageDescriptor> SpecialJsonForms = WrappersReflection.Descriptor.MessageTypes
        .Concat(StructReflection.Descriptor.MessageTypes)
        .Concat([Timestamp.Descriptor, Duration.Descriptor, FieldMask.Descriptor])
        .ToDictionary(static type => "." + type.FullName);

    /// <summary>Starts with a dot, as in descriptors.</summary>
    public string FullName => fullName;

    /// <summary>The name without the package, such as <c>Order.Line</c>.</summary>
    public string LocalName => fullName[(file.Scope.Length + 1)..];

    public ProtoFile File => file;

    /// <summary>Set for the well-known types whose JSON form is not an object of their fields.</summary>
    public MessageDescriptor? WellKnown => SpecialJsonForms.GetValueOrDefault(fullName);

    public bool IsNullValue => fullName == ".google.protobuf.NullValue";

    public bool IsMapEntry => Message?.Options?.MapEntry == true;

    /// <summary>Whether the message has exactly the members that a <c>map</c> field generates.</summary>
    public bool HasMapEntryFields => Message is { Field.Count: 2, NestedType: [], EnumType: [], Extension: [] }
        && Fields.GetValueOrDefault(1) is { Name: "key", IsRepeated: false, Type: null } key
        && key.Kind is not (FieldKind.Float or FieldKind.Double or FieldKind.Bytes)
        && Fields.GetValueOrDefault(2) is { Name: "value", IsRepeated: false };

    /// <summary>Null for an enum.</summary>
    public DescriptorProto? Message { get; init; }

    /// <summary>Null for a message.</summary>
    public EnumDescriptorProto? Enum { get; init; }

    public Dictionary<int, ProtobufField> Fields { get; } = [];

    /// <summary>By both the declared name and the JSON name.</summary>
    public Dictionary<string, ProtobufField> FieldsByName { get; } = [];

    public List<ProtobufField> RequiredFields { get; } = [];

    /// <summary>The nested messages that message indexes count, which excludes the entries of <c>map</c> fields in text.</summary>
    public List<ProtobufType> Messages { get; } = [];

    /// <summary>Whether declaring the field as a <c>map</c> would generate this message.</summary>
    public bool IsEntryOf(FieldDescriptorProto field) => IsMapEntry && HasMapEntryFields
        && field is { Label: Label.Repeated, Extendee: "" } && Message!.Name == ProtoLiterals.JsonName($"_{field.Name}_entry");
}

/// <param name="Type">Null for a scalar, and for an unresolved type in a lenient schema.</param>
/// <param name="IsProto3">Whether the defaults of proto3 apply. See <see cref="ProtoFeatures.Resolve"/> for editions.</param>
internal sealed record ProtobufField(FieldDescriptorProto Descriptor, ProtobufType? Type, bool IsProto3)
{
    public const int MaxNumber = (1 << 29) - 1;

    public string Name => Descriptor.Name;

    /// <summary>The text format names a group by its type.</summary>
    public string TextFormatName =>
        Kind == FieldKind.Group && Type!.Message!.Name.Equals(Name, StringComparison.OrdinalIgnoreCase) ? Type.Message.Name : Name;

    public string TypeName => Type?.FullName[1..] ?? ProtoLiterals.Keyword(Kind);

    public int Number => Descriptor.Number;

    public FieldKind Kind => Descriptor.Type;

    public bool IsRepeated => Descriptor.Label == Label.Repeated;

    public bool IsMap => IsRepeated && Type is { IsMapEntry: true };

    public bool IsPackable => IsRepeated && Wire is not (WireType.LengthDelimited or WireType.StartGroup);

    public bool IsPacked => IsPackable && (Descriptor.Options is { HasPacked: true } options ? options.Packed : IsProto3);

    public bool OmitsDefault => IsProto3 && !IsRepeated && !Descriptor.HasOneofIndex && Kind != FieldKind.Message;

    public WireType Wire => Kind switch
    {
        FieldKind.Double or FieldKind.Fixed64 or FieldKind.Sfixed64 => WireType.Fixed64,
        FieldKind.Float or FieldKind.Fixed32 or FieldKind.Sfixed32 => WireType.Fixed32,
        FieldKind.String or FieldKind.Bytes or FieldKind.Message => WireType.LengthDelimited,
        FieldKind.Group => WireType.StartGroup,
        _ => WireType.Varint,
    };

    /// <summary>Returns null outside a oneof, and for the synthetic oneof of a proto3 <c>optional</c> field.</summary>
    public static int? OneofIndexOf(FieldDescriptorProto field) => field.HasOneofIndex && !field.Proto3Optional ? field.OneofIndex : null;

    /// <summary>Returns null if the field is declared without a label.</summary>
    public static Label? WrittenLabelOf(FieldDescriptorProto field, bool isProto3) =>
        field.Label != Label.Optional || field.Proto3Optional || !(isProto3 || field.HasOneofIndex) ? field.Label : null;
}
