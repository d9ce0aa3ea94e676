using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorBroker.Schemas;

/// <summary>The built-in <c>descriptor.proto</c>: that of Google.Protobuf, with the options of earlier and later releases.</summary>
internal static class ProtoStandardOptions
{
    /// <summary>What Protobuf 26 has already removed, and what was added up to Protobuf 35.</summary>
    private const string OtherReleases = """
        enum Edition { EDITION_LEGACY = 900; EDITION_2026 = 1002; EDITION_UNSTABLE = 9999; }
        message FileOptions { optional bool javanano_use_deprecated_package = 38; optional bool php_generic_services = 42; }
        message FieldOptions {
          message FeatureSupport {
            optional Edition edition_introduced = 1; optional Edition edition_deprecated = 2; optional string deprecation_warning = 3;
            optional Edition edition_removed = 4; optional string removal_error = 5;
          }
          optional string experimental_map_key = 9;
          optional FeatureSupport feature_support = 22;
        }
        message EnumValueOptions { optional FieldOptions.FeatureSupport feature_support = 4; }
        message FeatureSet {
          enum EnforceNamingStyle { ENFORCE_NAMING_STYLE_UNKNOWN = 0; STYLE2024 = 1; STYLE_LEGACY = 2; STYLE2026 = 3; }
          message VisibilityFeature {
            enum DefaultSymbolVisibility {
              DEFAULT_SYMBOL_VISIBILITY_UNKNOWN = 0; EXPORT_ALL = 1; EXPORT_TOP_LEVEL = 2; LOCAL_ALL = 3; STRICT = 4;
            }
          }
          optional EnforceNamingStyle enforce_naming_style = 7;
          optional VisibilityFeature.DefaultSymbolVisibility default_symbol_visibility = 8;
        }
        """;

    /// <summary>Gets the file as a base64 descriptor.</summary>
    public static string Descriptor => field ??= Merge();

    private static string Merge()
    {
        var file = FileDescriptorProto.Parser.ParseFrom(DescriptorReflection.Descriptor.SerializedData);
        var additions = ProtoFileReader.Parse("descriptor.proto", OtherReleases, lenient: false, new WorkBudget()).Descriptor;
        foreach (var added in additions.EnumType)
        {
            var values = file.EnumType.Single(type => type.Name == added.Name).Value;
            values.AddRange([.. added.Value.ExceptBy(values.Select(static one => one.Name), static one => one.Name)]);
        }

        // An application may load a newer Google.Protobuf, which already has some of the additions.
        foreach (var added in additions.MessageType)
        {
            var type = file.MessageType.Single(type => type.Name == added.Name);
            type.Field.AddRange([.. added.Field.ExceptBy(type.Field.Select(static one => one.Number), static one => one.Number)]);
            type.EnumType.AddRange([.. added.EnumType.ExceptBy(type.EnumType.Select(static one => one.Name), static one => one.Name)]);
            type.NestedType.AddRange(
                [.. added.NestedType.ExceptBy(type.NestedType.Select(static one => one.Name), static one => one.Name)]);
        }

        // The range for the features of other code generators has grown.
        file.MessageType.Single(static type => type.Name == "FeatureSet").ExtensionRange
            .Add(new DescriptorProto.Types.ExtensionRange { Start = 1000, End = 10_001 });
        return file.ToByteString().ToBase64();
    }
}
