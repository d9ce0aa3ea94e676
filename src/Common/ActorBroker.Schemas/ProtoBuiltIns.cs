extern alias ProtobufNet;

using ProtoParser = ProtobufNet::Google.Protobuf.Reflection.FileDescriptorSet;

namespace ActorBroker.Schemas;

/// <summary>The files that a schema can import without a reference. protobuf-net embeds most of them.</summary>
internal static class ProtoBuiltIns
{
    private static ProtobufSymbols? options;

    /// <summary>The definitions of the standard options and of Confluent's, which need no import.</summary>
    public static ProtobufSymbols Options =>
        options ??= new ProtobufLinker(new("import 'confluent/meta.proto';"), new WorkBudget()).Link().Symbols;

    /// <summary>Returns the file as text or as a base64 descriptor, or null if it is not built in.</summary>
    public static string? Find(string path) => path switch
    {
        "google/protobuf/descriptor.proto" => ProtoStandardOptions.Descriptor,
        "google/protobuf/cpp_features.proto" => Features("CppFeatures cpp = 1000", """
            enum StringType { STRING_TYPE_UNKNOWN = 0; VIEW = 1; CORD = 2; STRING = 3; }
            optional bool legacy_closed_enum = 1; optional StringType string_type = 2; optional bool enum_name_uses_string_view = 3;
            """),
        "google/protobuf/java_features.proto" => Features("JavaFeatures java = 1001", """
            enum Utf8Validation { UTF8_VALIDATION_UNKNOWN = 0; DEFAULT = 1; VERIFY = 2; }
            message NestInFileClassFeature { enum NestInFileClass { NEST_IN_FILE_CLASS_UNKNOWN = 0; NO = 1; YES = 2; LEGACY = 3; } }
            optional bool legacy_closed_enum = 1; optional Utf8Validation utf8_validation = 2; optional bool large_enum = 3;
            optional bool use_old_outer_classname_default = 4; optional NestInFileClassFeature.NestInFileClass nest_in_file_class = 5;
            """),
        "google/protobuf/go_features.proto" => Features("GoFeatures go = 1002", """
            enum APILevel { API_LEVEL_UNSPECIFIED = 0; API_OPEN = 1; API_HYBRID = 2; API_OPAQUE = 3; }
            enum StripEnumPrefix {
              STRIP_ENUM_PREFIX_UNSPECIFIED = 0; STRIP_ENUM_PREFIX_KEEP = 1; STRIP_ENUM_PREFIX_GENERATE_BOTH = 2;
              STRIP_ENUM_PREFIX_STRIP = 3;
            }
            optional bool legacy_unmarshal_json_enum = 1; optional APILevel api_level = 2; optional StripEnumPrefix strip_enum_prefix = 3;
            """),
        "google/type/decimal.proto" => Proto3("google.type", "message Decimal { string value = 1; }"),
        "google/type/interval.proto" => Proto3("google.type", """
            import "google/protobuf/timestamp.proto";
            message Interval { google.protobuf.Timestamp start_time = 1; google.protobuf.Timestamp end_time = 2; }
            """),
        "google/type/localized_text.proto" => Proto3("google.type", "message LocalizedText { string text = 1; string language_code = 2; }"),
        "google/type/phone_number.proto" => Proto3("google.type", """
            message PhoneNumber {
              message ShortCode { string region_code = 1; string number = 2; }
              oneof kind { string e164_number = 1; ShortCode short_code = 2; }
              string extension = 3;
            }
            """),
        "confluent/meta.proto" => Proto3("confluent", """
            import "google/protobuf/descriptor.proto";
            message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; repeated Rule rules = 4; }
            message Rule { string name = 1; string doc = 2; string expr = 3; string sql = 4; }
            extend google.protobuf.FileOptions { Meta file_meta = 1088; }
            extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
            extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
            extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
            extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }
            """),
        "confluent/type/decimal.proto" =>
            Proto3("confluent.type", "message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }"),
        "confluent/type/variant.proto" => Proto3("confluent.type", "message Variant { bytes metadata = 1; bytes value = 2; }"),

        // Confluent's Go client has also shipped these files under another path.
        "confluent/types/decimal.proto" => "import public 'confluent/type/decimal.proto';",
        "confluent/types/variant.proto" => "import public 'confluent/type/variant.proto';",
        _ => ReadEmbedded(path),
    };

    private static string Proto3(string package, string body) => $"syntax = 'proto3'; package {package}; {body}";

    /// <summary>Returns a file that adds the features of one language's code generator.</summary>
    private static string Features(string extension, string members) =>
        $"package pb; import 'google/protobuf/descriptor.proto'; extend google.protobuf.FeatureSet {{ optional {extension}; }} "
        + $"message {extension.Split(' ')[0]} {{ {members} }}";

    private static string? ReadEmbedded(string path)
    {
        using var resource = typeof(ProtoParser).Assembly.GetManifestResourceStream("ProtoBuf." + path.Replace('/', '.').Replace('-', '_'));
        using var reader = resource is null ? null : new StreamReader(resource);
        return reader?.ReadToEnd();
    }
}
