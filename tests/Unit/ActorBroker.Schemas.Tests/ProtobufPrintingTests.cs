using Google.Protobuf;
using Google.Protobuf.Reflection;
using static ActorBroker.Schemas.Tests.SchemaChecks;

namespace ActorBroker.Schemas.Tests;

public sealed class ProtobufPrintingTests
{
    private const string Proto2 = """
        package p; import 'google/protobuf/descriptor.proto';
        option (rule).low = -0x10; option java_package = 'a' 'b'; option (p.rule).tags = '\u00e9\n';
        enum E { option allow_alias = true; B = 0; A = 0 [deprecated = true]; C = -2; reserved 5 to max; }
        message M {
          optional bytes raw = 010 [default = '\xff\0', json_name = 'r'];
          map<string, E> by_name = 2 [(marks) = 2, (marks) = 1];
          oneof o { float f = 3 [default = 1.50]; group G = 4 [deprecated = true] { required M m = 1; } }
          extensions 100, 200 to max; reserved 9, 5 to 6; reserved 'old';
        }
        message Rule { optional sint64 low = 1; repeated string tags = 2; }
        extend google.protobuf.FileOptions { optional Rule rule = 5000; }
        extend google.protobuf.FieldOptions { repeated fixed32 marks = 5000; }
        service S { rpc Get (M) returns (stream M) { option idempotency_level = IDEMPOTENT; } }
        """;

    /// <summary>The descriptor that protoc 3.21.12 generates from <see cref="Proto2"/>.</summary>
    private const string Compiled = """
        CgxzYW1wbGUucHJvdG8SAXAaIGdvb2dsZS9wcm90b2J1Zi9kZXNjcmlwdG9yLnByb3RvIooCCgFNEhgKA3JhdxgIIAEoDDoIXDM3N1wwMDBSAXISOQoHYnlfbmFtZRgC
        IAMoCzIQLnAuTS5CeU5hbWVFbnRyeUIOxbgCAgAAAMW4AgEAAABSBmJ5TmFtZRITCgFmGAMgASgCOgMxLjVIAFIBZhIaCgFnGAQgASgKMgYucC5NLkdCAhgBSABSAWca
        PwoLQnlOYW1lRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSGgoFdmFsdWUYAiABKA4yBC5wLkVSBXZhbHVlOgI4ARoXCgFHEhIKAW0YASACKAsyBC5wLk1SAW0qBAhkEGUq
        CQjIARCAgICAAkIDCgFvSgQICRAKSgQIBRAHUgNvbGQiLAoEUnVsZRIQCgNsb3cYASABKBJSA2xvdxISCgR0YWdzGAIgAygJUgR0YWdzKjMKAUUSBQoBQhAAEgkKAUEQ
        ABoCCAESDgoBQxD+//////////8BGgIQASIICAUQ/////wcyHQoBUxIYCgNHZXQSBC5wLk0aBC5wLk0iA5ACAjABOjoKBHJ1bGUSHC5nb29nbGUucHJvdG9idWYuRmls
        ZU9wdGlvbnMYiCcgASgLMgcucC5SdWxlUgRydWxlOjQKBW1hcmtzEh0uZ29vZ2xlLnByb3RvYnVmLkZpZWxkT3B0aW9ucxiIJyADKAdSBW1hcmtzQhMKAmFiwrgCAggf
        wrgCBRIDw6kK
        """;

    [Fact]
    public void Canonical_text_keeps_names_and_order() => Assert.Equal(
        """
        syntax = "proto3";
        package shop;

        import "confluent/meta.proto";

        option go_package = "shop";

        message Order {
          reserved 7 to 9;

          optional State state = 3;
          map<string, Line> lines = 1 [(confluent.field_meta) = {
            tags: [
              "b",
              "a"
            ]
          }];

          oneof way {
            string post = 2 [
              deprecated = true,
              json_name = "mail"
            ];
          }

          message Line {}
        }
        enum State {
          OPEN = 0;
        }

        service Shop {
          rpc Buy (stream Order) returns (Order);
        }

        """,
        Parse("\ufeff// Orders\r\n" + """
            syntax='proto3'; option go_package='shop'; import 'confluent/meta.proto'; package shop; enum State { OPEN=0; }
            service Shop { rpc Buy(stream Order) returns (Order) {} }
            message Order { oneof way { string post=2 [json_name='mail', deprecated=true]; } optional State state=3; /* Lines */
              map<string,Line> lines=1 [(confluent.field_meta)={tags:['b','a']}]; message Line {} reserved 7 to 9; }
            """).Canonicalize(normalize: false));

    [Fact]
    public void Text_and_descriptors_normalize_to_the_same_text()
    {
        var expected = Parse(Compiled).Canonicalize(normalize: true);
        string[] forms =
            [Proto2, expected, Parse(Proto2).Render("serialized")!, Parse(Proto2).Canonicalize(false), Parse(Compiled).Canonicalize(false)];

        Assert.All(forms, form => Assert.Equal(expected, Parse(form).Canonicalize(normalize: true)));
        Assert.Contains("option (p.rule) = {\n  low: -16,\n  tags: \"é\\n\"\n};", expected, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Canonical_text_prints_as_itself(bool fromDescriptor)
    {
        var text = Parse(fromDescriptor ? Compiled : Proto2).Canonicalize(normalize: false);

        Assert.Equal(text, Parse(text).Canonicalize(normalize: false));
    }

    [Fact]
    public void The_serialized_form_matches_protoc()
    {
        var expected = FileDescriptorProto.Parser.ParseFrom(ByteString.FromBase64(Compiled));
        var nested = expected.MessageType[0].NestedType;
        (expected.Name, nested[0], nested[1]) = ("default", nested[1], nested[0]);

        Assert.Equal(expected, FileDescriptorProto.Parser.ParseFrom(ByteString.FromBase64(Parse(Proto2).Render("serialized"))));
        Assert.Null(Parse(Proto2).Render("resolved"));
    }

    [Theory]
    [InlineData("message B { A y = 2; bool x = 1; } message A {}", "message B { bool x = 1; .A y = 2; } message A {}")]
    [InlineData("enum E { Z = 0; B = 2; N = -1; }", "enum E { Z = 0; N = -1; B = 2; }")]
    [InlineData("option java_package = 'j'; option go_package = 'g';", "option go_package = 'g'; option java_package = 'j';")]
    [InlineData("option (undefined).a = { b: 1 }; option (c) = -2;", "option (c) = -2; option (undefined).a = { b: 1 };")]
    [InlineData("option (confluent.file_meta).tags = 'x';", "option (confluent.file_meta) = { tags: 'x' };")]
    [InlineData("message M { optional bool _a = 1; }", "message M { optional bool _a = 1; }")]
    [InlineData(
        "import 'google/type/date.proto'; import 'confluent/meta.proto';",
        "import 'confluent/meta.proto'; import 'google/type/date.proto';")]
    public void Normalizing_sorts_and_qualifies(string body, string expected)
    {
        var schema = Parse("syntax = 'proto3'; " + body);
        var text = schema.Canonicalize(normalize: true);

        Assert.Equal(Quoted("syntax = 'proto3'; " + expected), string.Join(' ', text.Split().Where(static word => word.Length > 0)));
        Assert.Equal(text, Parse(schema.Render("serialized")!).Canonicalize(normalize: true));
    }

    [Fact]
    public void Message_indexes_survive_conversion()
    {
        var text = Parse("message M { map<bool, bool> m = 1; message Inner {} }");
        var descriptor = FileDescriptorProto.Parser.ParseFrom(ByteString.FromBase64(text.Render("serialized")));
        var nested = descriptor.MessageType[0].NestedType;
        Assert.Equal("Inner", nested[0].Name);

        // protoc lists a map entry where its field is declared.
        (nested[0], nested[1]) = (nested[1], nested[0]);
        var stored = Parse(Parse(descriptor.ToByteString().ToBase64()).Canonicalize(normalize: false));

        Assert.Equal(".M.Inner", stored.Find([0, 1])!.FullName);
        Assert.Equal(text.Canonicalize(normalize: true), stored.Canonicalize(normalize: true));
        Assert.Empty(text.CheckCanRead(stored, lenient: false));
    }

    [Theory]
    [InlineData("google/protobuf", "any api descriptor duration empty field_mask source_context struct timestamp type wrappers")]
    [InlineData("google/type", "calendar_period color date datetime dayofweek decimal expr fraction interval latlng localized_text")]
    [InlineData("google/type", "money month phone_number postal_address quaternion timeofday")]
    [InlineData("confluent", "meta type/decimal type/variant types/decimal")]
    public void Built_in_imports_need_no_reference(string folder, string names) =>
        Assert.All(names.Split(), name => Assert.Single(Parse($"import '{folder}/{name}.proto';").Descriptor.Dependency));

    private static ProtobufSchema Parse(string text)
    {
        var schema = ProtobufSchema.Parse(new(text));
        schema.ValidateStrictly();
        return schema;
    }
}
