using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace ActorBroker.Schemas;

/// <summary>A linked message or enum. Google.Protobuf has no dynamic messages, so the codecs walk these.</summary>
internal sealed class ProtobufType(string fullName)
{
    private static readonly Dictionary<string, MessageDescriptor> SpecialJsonForms = WrappersReflection.Descriptor.MessageTypes
        .Concat(StructReflection.Descriptor.MessageTypes)
        .Concat([Timestamp.Descriptor, Duration.Descriptor, FieldMask.Descriptor])
        .ToDictionary(static type => "." + type.FullName);

    /// <summary>Starts with a dot, as in descriptors.</summary>
    public string FullName => fullName;

    /// <summary>Set for the well-known types whose JSON form is not an object of their fields.</summary>
    public MessageDescriptor? WellKnown => SpecialJsonForms.GetValueOrDefault(fullName);

    public bool IsNullValue => fullName == ".google.protobuf.NullValue";

    public bool IsMapEntry { get; init; }

    /// <summary>Null for a message.</summary>
    public EnumDescriptorProto? Enum { get; init; }

    public Dictionary<int, ProtobufField> Fields { get; } = [];

    /// <summary>By both the declared name and the JSON name.</summary>
    public Dictionary<string, ProtobufField> FieldsByName { get; } = [];

    public List<ProtobufField> RequiredFields { get; } = [];

    /// <summary>The nested messages that message indexes count, which excludes map entries.</summary>
    public List<ProtobufType> Messages { get; } = [];
}

/// <param name="Type">Null for a scalar, and for an unresolved type in a lenient schema.</param>
internal sealed record ProtobufField(FieldDescriptorProto Descriptor, ProtobufType? Type, bool IsProto3)
{
    public string Name => Descriptor.Name;

    public int Number => Descriptor.Number;

    public FieldKind Kind => Descriptor.Type;

    public bool IsRepeated => Descriptor.Label == FieldDescriptorProto.Types.Label.Repeated;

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
}
