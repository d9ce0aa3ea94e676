using static ActorBroker.Schemas.Tests.SchemaChecks;

namespace ActorBroker.Schemas.Tests;

public sealed class AvroSchemaTests
{
    private const string Chain = "{'type':'record','name':'N','fields':[{'name':'next','type':['null','N']}]}";
    private const string Nulls = "{'type':'array','items':'null'}";

    [Theory]
    [InlineData("'null'", "null", "")]
    [InlineData("\ufeff'boolean'", "true", "01")]
    [InlineData("{'type':{'type':'int'}}", "-64", "7f")]
    [InlineData("'long'", "9223372036854775807", "feffffffffffffffff01")]
    [InlineData("'float'", "0.1", "cdcccc3d")]
    [InlineData("'double'", "'Infinity'", "000000000000f07f")]
    [InlineData("'string'", "'é'", "04c3a9")]
    [InlineData("'bytes'", "'é'", "02e9")]
    [InlineData("{'type':'string','logicalType':'decimal'}", "'a'", "0261")]
    [InlineData("[{'type':'fixed','name':'F','namespace':'a','size':1}]", "{'a.F':'a'}", "0061")]
    [InlineData("{'type':'enum','name':'E','symbols':['A','B']}", "'B'", "02")]
    [InlineData("{'type':'map','values':{'type':'array','items':'int'}}", "{'a':[3,27],'b':[]}", "0402610406360002620000")]
    [InlineData(Chain, "{'next':{'N':{'next':null}}}", "0200")]
    [InlineData(Nulls, "[null,null,null]", "0600")]
    public void Values_round_trip(string text, string json, string hex)
    {
        var schema = ParsedSchema.Parse(SchemaFormat.Avro, Source(text));

        Assert.Equal((SchemaFormat.Avro, hex, json), (schema.Format, schema.ToHex(json), schema.ToJson(hex)));
    }

    [Fact]
    public void Defaults_and_unwrapped_unions_are_encoded()
    {
        var schema = Parse("""
            {'type':'record','name':'R','fields':[
              {'name':'at','type':'string','default':'2020-01-01T00:00:00.0+02:00'},{'name':'n','type':['null','int','long']}]}
            """);

        Assert.Equal("{'at':'2020-01-01T00:00:00.0+02:00','n':{'long':5000000000}}", schema.ToJson(schema.ToHex("{'n':5000000000}")));
    }

    [Fact]
    public void A_referenced_type_keeps_its_logical_type()
    {
        var money = ("M", "{'type':'fixed','name':'M','size':1,'logicalType':'decimal','precision':2,'scale':2}");
        var record = AvroSchema.Parse(Source("{'type':'record','name':'a.R','fields':[{'name':'m','type':'M'}]}", money));

        Assert.Equal("{'m':'-0.01'}", record.Preview(new byte[] { 255 }, 100).Compact());
        Assert.Equal("'0.01'", AvroSchema.Parse(Source("'M'", money)).Preview(new byte[] { 1 }, 100).Compact());
    }

    [Theory]
    [InlineData(Chain, "{'next':{'next':5}}", "$.next.next: expected one of null, N")]
    [InlineData(Chain, "{}", "'next' is missing")]
    [InlineData(Chain, "{'nxt':1}", "$.nxt")]
    [InlineData("'int'", "1.5", "integer")]
    [InlineData("'bytes'", "'€'", "U+00FF")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'r','type':'R','default':{}}]}", "{}", "nested")]
    public void Invalid_values_are_explained(string text, string json, string reason) => Rejects(reason, () => Parse(text).ToHex(json));

    [Theory]
    [InlineData("'bytes'", "feffffff07", "remain")]
    [InlineData("'string'", "01", "remain")]
    [InlineData("'string'", "02ff", "UTF-8")]
    [InlineData("'double'", "00", "invalid Avro value")]
    [InlineData("'int'", "0000", "after the value")]
    [InlineData("'int'", "feffffff7f", "does not fit")]
    [InlineData("{'type':'fixed','name':'F','size':2000000000}", "00", "remain")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'r','type':'R'}]}", "", "nested")]
    [InlineData(Chain, "04", "out of range")]
    public void Invalid_payloads_are_rejected(string text, string hex, string reason) => Rejects(reason, () => Parse(text).ToJson(hex));

    [Fact]
    public void Zero_width_items_are_bounded()
    {
        Rejects("invalid Avro value", () => Parse(Nulls).ToJson("feffffffffffffff7f00"), maxMiB: 100);
        Assert.True(Parse(Nulls).Preview(Convert.FromHexString("feffffffffffffff7f00"), 100).Truncated);
    }

    [Fact]
    public void Deep_nesting_is_rejected()
    {
        Rejects("nested", () => Parse(Chain).ToJson(Repeat("02", 100_000)));
        Rejects("depth", () => Parse(Repeat("{'type':'array','items':", 50_000)));
    }

    private static AvroSchema Parse(string text) => AvroSchema.Parse(Source(text));
}
