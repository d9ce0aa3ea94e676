using Google.Protobuf;
using Google.Protobuf.Reflection;
using static ActorBroker.Schemas.Tests.SchemaChecks;

namespace ActorBroker.Schemas.Tests;

public sealed class ProtobufValidationTests
{
    [Theory]
    [InlineData(" ", "declares nothing")]
    [InlineData("nonsense", "base64")]
    [InlineData("edition = '2022';", "editions")]
    [InlineData("message M {} /* open", "not closed")]
    [InlineData("message M {} #", "unexpected character")]
    [InlineData("package a; package b;", "twice")]
    [InlineData("message 1M {}", "valid name")]
    [InlineData("message M { optional M m = 19000; }", "19999")]
    [InlineData("message M { optional M m = 2; reserved 1 to 3; }", "overlaps")]
    [InlineData("message M { optional M m = 2; reserved 'm'; }", "reserved")]
    [InlineData("message M { extensions 5 to 2; }", "ascending")]
    [InlineData("message M { oneof o {} }", "at least one")]
    [InlineData("message M { oneof m { M m = 1; } }", "twice")]
    [InlineData("message M { repeated M m = 1 [packed = true]; }", "packed")]
    [InlineData("message M { optional uint32 n = 1 [default = -1]; }", "default")]
    [InlineData("message M { optional E e = 1 [default = B]; } enum E { A = 1; }", "'B'")]
    [InlineData("message M {} extend M { optional M m = 1; }", "extension range")]
    [InlineData("enum E { A = 1; B = 1; }", "allow_alias")]
    [InlineData("service S { rpc Get (X) returns (X); }", "'X'")]
    [InlineData("option java_pakage = 'a';", "java_pakage")]
    [InlineData("option java_package = 1;", "type string")]
    [InlineData("option java_package = '\\d';", "escape")]
    [InlineData("option deprecated = true; option deprecated = true;", "twice")]
    [InlineData("option (confluent.field_meta).doc = 'a';", "FileOptions")]
    [InlineData("import 'google/type/interval.proto'; message M { optional google.protobuf.Timestamp t = 1; }", "timestamp.proto")]
    [InlineData("syntax = 'proto3'; enum E { A = 1; }", "numbered 0")]
    [InlineData("syntax = 'proto3'; message M { bool b = 1 [default = true]; }", "no explicit defaults")]
    [InlineData("syntax = 'proto3'; message M { M a_b = 1; M aB = 2; }", "JSON name")]
    public void Invalid_text_is_explained(string text, string reason) => Rejects(reason, () => Register(text));

    [Theory]
    [InlineData("'name':'a = 1; //','type':8", "valid name")]
    [InlineData("'name':'a'", "needs a type")]
    [InlineData("'name':'a','type':8,'oneofIndex':3", "oneof")]
    [InlineData("'name':'a','type':8,'defaultValue':'true]; //'", "default")]
    [InlineData("'name':'m','type':10,'typeName':'.M'", "group")]
    public void A_descriptor_must_have_a_text_form(string field, string reason)
    {
        var file = FileDescriptorProto.Parser.ParseJson(Quoted($$"""{'messageType':[{'name':'M','field':[{'number':1,{{field}}}]}]}"""));
        Rejects(reason, () => Register(file.ToByteString().ToBase64()));
    }

    [Fact]
    public void Nesting_is_bounded()
    {
        var deep = Enumerable.Range(0, 80).Aggregate(
            new DescriptorProto { Name = "M" }, static (inner, _) => new() { Name = "M", NestedType = { inner } });

        Rejects("nested", () => Register(new FileDescriptorProto { MessageType = { deep } }.ToByteString().ToBase64()));
        Rejects("nesting", () => Register(Convert.ToBase64String(Convert.FromHexString(Repeat("7b", 100_000)))));
        Rejects("nested", () => Register("option " + Repeat("(a).", 100_000)));
        Rejects("expected a value", () => Register("option (a) = " + Repeat("[", 100_000)));
    }

    [Fact]
    public void Size_is_bounded()
    {
        var emptyMessages = Convert.ToBase64String(Convert.FromHexString(Repeat("2200", 200_000)));

        Rejects("split the file", () => Register(emptyMessages));
        Rejects("tokens", () => Register("message M { reserved " + Repeat("1,", 200_000)));
    }

    private static string Register(string text)
    {
        var schema = ProtobufSchema.Parse(new(text));
        schema.ValidateStrictly();
        return schema.Canonicalize(normalize: false);
    }
}
