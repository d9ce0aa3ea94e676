using Google.Protobuf.Reflection;
using static ActorBroker.Schemas.Tests.SchemaChecks;

namespace ActorBroker.Schemas.Tests;

/// <summary>Editions, and the standard options of other Protobuf releases.</summary>
public sealed class ProtobufEditionTests
{
    private const string Edition = "edition = '2023'; ";

    [Theory]
    [InlineData("message M { int32 a = 1; }", "{'a':0}", "0800")]
    [InlineData("message M { int32 a = 1 [features.field_presence = IMPLICIT]; }", "{'a':0}", "")]
    [InlineData("option features = { field_presence: IMPLICIT }; message M { int32 a = 1; M m = 2; }", "{'a':0,'m':{}}", "1200")]
    [InlineData("message M { repeated int32 a = 1; }", "{'a':[1,2]}", "0a020102")]
    [InlineData("message M { repeated int32 a = 1 [features.repeated_field_encoding = EXPANDED]; }", "{'a':[1,2]}", "08010802")]
    [InlineData("message M { M m = 1 [features.message_encoding = DELIMITED]; }", "{'m':{}}", "0b0c")]
    [InlineData("option features.message_encoding = DELIMITED; message M { map<int32, M> m = 1; }", "{'m':{'1':{}}}", "0a0408011200")]
    public void Features_select_the_encoding(string body, string json, string hex)
    {
        var schema = Register(Edition + body);

        Assert.Equal(hex, schema.ToHex(json));
        Assert.Equal(hex, schema.ToHex(schema.ToJson(hex)));
        Assert.Equal(hex, Register(schema.Render("serialized")!).ToHex(json));
    }

    [Theory]
    [InlineData(Edition + "message M { reserved a, b; int32 c = 1 [default = 3]; }", "reserved a;")]
    [InlineData(Edition + "message M { extensions 5 to 9; } extend M { string d = 5; }", "  string d = 5;")]
    [InlineData(Edition + "enum E { option features.enum_type = CLOSED; A = 1; } message M { oneof o { E e = 1; } }", "CLOSED")]
    [InlineData(Edition + "import 'google/protobuf/go_features.proto'; option features.(pb.go).api_level = API_OPAQUE;", "API_OPAQUE")]
    [InlineData("edition = '2024'; export message M { local enum E { A = 0; } E e = 1; }", "local enum E")]
    [InlineData("edition = '2024'; import option 'a.proto'; option features.enforce_naming_style = STYLE_LEGACY;", "import option")]
    [InlineData("syntax = 'proto3'; option php_generic_services = true;", "php_generic_services = true")]
    [InlineData("message M { optional M m = 1 [feature_support = { edition_introduced: EDITION_LEGACY }]; }", "EDITION_LEGACY")]
    [InlineData("enum E { A = 0 [feature_support.edition_removed = EDITION_2024]; }", "EDITION_2024")]
    public void A_file_survives_printing_and_serializing(string text, string part)
    {
        var schema = Register(text);
        var normalized = schema.Canonicalize(normalize: true);

        Assert.Contains(part, normalized, StringComparison.Ordinal);
        Assert.Equal(normalized, Register(schema.Canonicalize(normalize: false)).Canonicalize(normalize: true));
        Assert.Equal(normalized, Register(schema.Render("serialized")!).Canonicalize(normalize: true));
    }

    [Fact]
    public void The_descriptor_names_the_edition()
    {
        var file = FileDescriptorProto.Parser.ParseFrom(Convert.FromBase64String(Register(Edition + "message M {}").Render("serialized")!));

        Assert.Equal(("editions", 1000), (file.Syntax, (int)file.Edition));
    }

    [Theory]
    [InlineData("message M { optional int32 a = 1; }", "no label")]
    [InlineData("message M { reserved 'a'; }", "without quotes")]
    [InlineData("message M { repeated int32 a = 1 [packed = true]; }", "no option packed")]
    [InlineData("message M { int32 a = 1 [features.field_presence = IMPLICIT, default = 1]; }", "cannot have a default")]
    [InlineData("message M { option features.field_presence = IMPLICIT; }", "only on a file or a field")]
    [InlineData("message M { int32 a = 1 [features.field_presence = SOMETIMES]; }", "needs a value")]
    [InlineData("message M { int32 a_b = 1; int32 aB = 2; }", "JSON name")]
    [InlineData("enum E { A = 1; }", "numbered 0")]
    [InlineData("option no_such_option = true;", "not a field")]
    [InlineData(Edition, "first statement")]
    public void Invalid_files_are_explained(string body, string reason) => Rejects(reason, () => Register(Edition + body));

    [Theory]
    [InlineData("int32 a = 1; repeated int32 b = 2;", null)]
    [InlineData("int32 a = 1; int32 c = 3 [features.field_presence = LEGACY_REQUIRED];", "REQUIRED_FIELD_ADDED")]
    [InlineData("M m = 4 [features.message_encoding = DELIMITED];", "FIELD_KIND_CHANGED")]
    public void Compatibility_follows_the_features(string fields, string? violation) => Assert.Equal(
        violation,
        Register($"{Edition}message M {{ {fields} }}")
            .CheckCanRead(Register("syntax = 'proto3'; message M { int32 a = 1; repeated int32 b = 2; M m = 4; }"), lenient: false)
            .SingleOrDefault()?.Type);

    private static ProtobufSchema Register(string text)
    {
        var schema = ProtobufSchema.Parse(new(text));
        schema.ValidateStrictly();
        return schema;
    }
}
