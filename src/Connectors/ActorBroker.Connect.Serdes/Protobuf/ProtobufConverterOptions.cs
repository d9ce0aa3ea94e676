namespace ActorBroker.Connect.Serdes;

[FixedSetting("skip.known.types", "true")]
[FixedSetting("reference.lookup.only", "false")]
[FixedSetting("reference.subject.name.strategy", "io.confluent.kafka.serializers.subject.DefaultReferenceSubjectNameStrategy")]
internal sealed class ProtobufConverterOptions : RegistryConverterOptions
{
    [Setting("enhanced.protobuf.schema.support", "Whether the names of messages and enums are read with their packages.")]
    public bool HasFullNames { get; init; }

    [Setting("int.for.enums", "Whether enums are read as int32 rather than as strings.")]
    public bool IntForEnums { get; init; }

    [Setting("optional.for.nullables", "Whether optional fields have the optional keyword, which preserves nulls.")]
    public bool OptionalForNullables { get; init; }

    [Setting("optional.for.proto2", "Whether an absent optional field of proto2 is read as null rather than as its default.")]
    public bool OptionalForProto2 { get; init; } = true;

    [Setting("wrapper.for.nullables", "Whether optional fields have Google's wrapper types, which preserve nulls.")]
    public bool WrapperForNullables { get; init; }

    [Setting("wrapper.for.raw.primitives", "Whether a top-level wrapper message is read as its value.")]
    public bool UnwrapsRoot { get; init; } = true;

    [Setting("generate.struct.for.nulls", "Whether an absent field is read as its default or an empty message.")]
    public bool StructForNulls { get; init; }

    [Setting("generate.index.for.unions", "Whether the field for a oneof has the oneof's index as a suffix.")]
    public bool IndexForUnions { get; init; } = true;

    [Setting("flatten.unions", "Whether the members of a oneof are read as fields of their message.")]
    public bool FlattenUnions { get; init; }

    [Setting("scrub.invalid.names", "Whether invalid characters in names are replaced rather than rejected.")]
    public bool ScrubInvalidNames { get; init; }
}
