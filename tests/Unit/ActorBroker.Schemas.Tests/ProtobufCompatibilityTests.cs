using static ActorBroker.Schemas.Tests.SchemaChecks;

namespace ActorBroker.Schemas.Tests;

public sealed class ProtobufCompatibilityTests
{
    [Theory]
    [InlineData("bool a = 1; string b = 2; float c = 3;", "E x = 1; bytes b = 2; M d = 4;", "")]
    [InlineData("float a = 1;", "double a = 1;", "FIELD_SCALAR_KIND_CHANGED #/M/1")]
    [InlineData("map<int32, M> a = 1;", "map<uint64, .M> b = 1;", "")]
    [InlineData("map<int32, M> a = 1;", "map<sint32, N> a = 1;", "FIELD_SCALAR_KIND_CHANGED #/M/1, FIELD_NAMED_TYPE_CHANGED #/M/1")]
    [InlineData("map<int32, M> a = 1;", "repeated M a = 1;", "FIELD_KIND_CHANGED #/M/1")]
    [InlineData("bytes a = 1;", "M a = 1;", "FIELD_KIND_CHANGED #/M/1")]
    [InlineData("optional E a = 1;", "repeated E a = 1;", "FIELD_NUMERIC_LABEL_CHANGED #/M/1")]
    [InlineData("int32 a = 1; optional M b = 2;", "optional int32 a = 1; repeated M b = 2;", "")]
    [InlineData("message A { message B {} }", "message A {}", "MESSAGE_REMOVED #/M/A/B")]
    [InlineData("oneof o { M a = 1; M b = 2; }", "oneof p { M b = 2; }", "ONEOF_FIELD_REMOVED #/M/o/1")]
    [InlineData("oneof o { M a = 1; M b = 2; }", "", "")]
    [InlineData("oneof o { M a = 1; M b = 2; }", "M a = 1; oneof p { M b = 2; M c = 3; }", "")]
    [InlineData("optional M a = 1; M b = 2;", "oneof o { M a = 1; M b = 2; }", "MULTIPLE_FIELDS_MOVED_TO_ONEOF #/M/o")]
    [InlineData("M a = 1; oneof o { M b = 2; }", "oneof p { M a = 1; M b = 2; }", "FIELD_MOVED_TO_EXISTING_ONEOF #/M/p")]
    public void Fields_are_matched_by_number(string writer, string reader, string expected)
    {
        static SchemaSource File(string body) => Source($"syntax = 'proto3'; message M {{ {body} }} message N {{}} enum E {{ Z = 0; }}");
        Assert.Equal(expected, Check(File(writer), File(reader)));
    }

    [Theory]
    [InlineData("package a; message M { optional M m = 1; }", "message M { optional M m = 1; }", "PACKAGE_CHANGED #/")]
    [InlineData("message M {}", "message M { required bool a = 1; }", "REQUIRED_FIELD_ADDED #/M/1")]
    [InlineData("message M { required bool a = 1; }", "message M {}", "REQUIRED_FIELD_REMOVED #/M/1")]
    [InlineData("message M { optional group G = 1 {} }", "message M { optional G g = 1; message G {} }", "FIELD_KIND_CHANGED #/M/1")]
    public void Proto2_files_are_compared(string writer, string reader, string expected) =>
        Assert.Equal(expected, Check(Source(writer), Source(reader)));

    [Fact]
    public void An_imported_change_is_reported_with_its_uses() => Assert.Equal(
        "FIELD_SCALAR_KIND_CHANGED #/T1/1, FIELD_NAMED_TYPE_CHANGED #/T0/1, "
            + "FIELD_NAMED_TYPE_CHANGED #/M/1, FIELD_NAMED_TYPE_CHANGED #/T1/2",
        Check(ImportedCycle(1, "bool"), ImportedCycle(1, "float")));

    [Fact]
    public void A_long_cycle_of_types_is_compared()
    {
        Assert.Equal("", Check(ImportedCycle(300, "bool"), ImportedCycle(300, "int32")));
        Assert.Equal(SchemaViolation.MaxReported, Check(ImportedCycle(300, "bool"), ImportedCycle(300, "float")).Split(',').Length);
    }

    private static SchemaSource ImportedCycle(int length, string lastType) => Source(
        "import 't.proto'; message M { optional T0 t = 1; }",
        ("t.proto", Join(length, static i => $"message T{i} {{ optional T{i + 1} t = 1; }}").Replace(',', ' ')
            + $"message T{length} {{ optional {lastType} last = 1; optional T0 first = 2; }}"));

    private static string Check(SchemaSource writer, SchemaSource reader)
    {
        var violations = ProtobufSchema.Parse(reader).CheckCanRead(ProtobufSchema.Parse(writer), lenient: false);
        Assert.All(violations, static violation => Assert.NotEmpty(violation.Remedy));
        return string.Join(", ", violations.Select(static violation => $"{violation.Type} {violation.Path}"));
    }
}
