using ActorBroker.Connect.Serdes;
using ActorBroker.Schemas;
using Avro.Generic;
using Avro.IO;
using static ActorBroker.Connect.ConnectSchema;

namespace ActorBroker.Connect.Data.Tests;

public sealed class AvroMappingTests
{
    private const string Native = """
        {"type":"record","name":"Card","namespace":"game","doc":"A card.","fields":[
          {"name":"suit","type":{"type":"enum","name":"Suit","symbols":["CLUBS","HEARTS"]},"default":"CLUBS"},
          {"name":"id","type":{"type":"fixed","name":"Id","size":2}},
          {"name":"rank","type":["null","int","string"],"doc":"A number or a face.","default":null}]}
        """;

    [Fact]
    public void WritesConnectPropertiesInConfluentsOrder()
    {
        var schema = Struct([new("n", Int8.Optional() with { Default = (sbyte)5 }), new("d", Decimal(2).Optional())]) with { Name = "a.B" };

        Assert.Equal(
            """
            {"type":"record","name":"B","namespace":"a","fields":[
            {"name":"n","type":[{"type":"int","connect.default":5,"connect.type":"int8"},"null"],"default":5},
            {"name":"d","type":["null",{"type":"bytes","scale":2,"precision":64,"connect.version":1,"connect.parameters":{"scale":"2"},
            "connect.name":"org.apache.kafka.connect.data.Decimal","logicalType":"decimal"}],"default":null}],"connect.name":"a.B"}
            """.ReplaceLineEndings(""),
            new ConnectAvroWriter(schema, new()).Schema.Canonicalize(false));
        Assert.DoesNotContain("connect.", new ConnectAvroWriter(schema, new() { ConnectMetaData = false }).Schema.Canonicalize(false));
    }

    [Fact]
    public void EveryTypeSurvivesARoundTripAsAValueAndAsADefault()
    {
        var row = Struct([new("id", Int8)]) with { Name = "db.Row", Version = 3, Doc = "A row.", IsOptional = true };
        var unnamed = Struct([new("on", Date)]);
        ConnectData[] samples =
        [
            new(Int8, (sbyte)-1), new(ConnectSchema.Int16, (short)300), new(ConnectSchema.Int32, 7),
            new(ConnectSchema.Int64, long.MinValue),
            new(Float32, 1.1f), new(Float64, 1e300), new(ConnectSchema.Boolean, true), "é😀", new(Bytes, new byte[] { 0, 255 }),
            new(Decimal(2), ConnectDecimal.Parse("-123456789012345678901234567890.12")), new(Date, ConnectInstant.FromDays(-1)),
            new(Time, new ConnectInstant(5)), new(Timestamp, new ConnectInstant(-5)),
            new(Array(row), new object?[] { new ConnectStruct(row, [(sbyte)1]), null }),
            new(Map(ConnectSchema.String, row), new ConnectMap { ["a"] = null }),
            new(Map(Int8, Float64), new ConnectMap { [(sbyte)1] = 2.0 }),
            new(Map(Float64, unnamed), new ConnectMap { [1.0] = new ConnectStruct(unnamed, [ConnectInstant.FromDays(1)]) }),
        ];
        var schema = Struct(samples.Select((sample, i) => new ConnectField($"f{i}", sample.Schema! with { Default = sample.Value })));
        ConnectData all = new ConnectStruct(schema, [.. samples.Select(sample => sample.Value)]);

        Assert.Equal(all, RoundTrip(all, new()));
    }

    [Fact]
    public void SchemalessDataSurvivesARoundTrip()
    {
        var data = new ConnectData(null, new ConnectMap { ["a"] = new object?[] { 1L, 2, "x", null, new ConnectMap() }, [1.5] = true });

        Assert.Equal(data, RoundTrip(data, new()));
    }

    [Fact]
    public void EnumsFixedAndUnionsAreReadAndWrittenBack()
    {
        var options = new AvroMappingOptions { EnhancedSchemaSupport = true };
        byte[] payload = [2, 8, 9, 4, 2, (byte)'K'];

        var data = new ConnectAvroReader(AvroSchema.Parse(new(Native)), options, version: 4).Read(payload);

        var card = Assert.IsType<ConnectStruct>(data.Value);
        Assert.Equal(("game.Card", 4, "CLUBS"), (card.Schema.Name, card.Schema.Version, card.Schema.Fields[0].Schema.Default));
        Assert.Equal(("HEARTS", "K"), (card["suit"], ((ConnectStruct)card["rank"]!)["string"]));
        var writer = new ConnectAvroWriter(data.Schema, options);
        Assert.Equal(payload, Encode(writer, card));
        var parsed = Avro.Schema.Parse(writer.Schema.Canonicalize(false));
        var record = new GenericDatumReader<GenericRecord>(parsed, parsed).Read(null!, new BinaryDecoder(new MemoryStream(payload)));
        Assert.Equal("HEARTS", ((GenericEnum)record["suit"]).Value);
    }

    [Theory]
    [InlineData(false, "none")]
    [InlineData(true, null)]
    public void ANullFieldGetsItsDefaultUnlessDisabled(bool ignore, string? expected)
    {
        var value = new ConnectStruct(Struct([new("a", ConnectSchema.String.Optional() with { Default = "none" })]));

        Assert.Equal(expected, ((ConnectStruct)RoundTrip(value, new() { IgnoreDefaultForNullables = ignore }).Value!).Values[0]);
    }

    [Fact]
    public void InvalidNamesAreRejectedOrScrubbed()
    {
        var value = new ConnectStruct(Struct([new("1st name$", Float64)]), [1.0]);

        Assert.Contains("scrub.invalid.names", Assert.Throws<ConnectDataException>(() => RoundTrip(value, new())).Message);
        Assert.Equal("x1st_name_24", RoundTrip(value, new() { ScrubInvalidNames = true }).Schema!.Fields[0].Name);
    }

    [Fact]
    public void ANamespaceIsLeftToTheRegistry()
    {
        var value = new ConnectStruct(Struct([new("price", Float64)]) with { Name = "my-store.2024.items.Value" }, [1.0]);

        Assert.Equal("my-store.2024.items.Value", RoundTrip(value, new()).Schema!.Name);
    }

    [Theory]
    [InlineData("\"string\"", "FEFFFFFF0F", "remain")]
    [InlineData("\"double\"", "00", "invalid")]
    [InlineData("""["null","int"]""", "04", "out of range")]
    [InlineData("""{"type":"array","items":{"type":"record","name":"E","fields":[]}}""", "FEFFFFFFFF7F", "too many")]
    [InlineData("""{"type":"record","name":"N","fields":[{"name":"next","type":"N"}]}""", "00", "levels")]
    public void InvalidInputIsADataError(string schema, string hex, string message) => Assert.Contains(message,
        Assert.Throws<ConnectDataException>(() => new ConnectAvroReader(AvroSchema.Parse(new(schema)), new())
            .Read(Convert.FromHexString(hex))).Message);

    private static byte[] Encode(ConnectAvroWriter writer, object? value)
    {
        using var output = new MemoryStream();
        writer.Write(output, value);
        return output.ToArray();
    }

    private static ConnectData RoundTrip(ConnectData data, AvroMappingOptions options)
    {
        var writer = new ConnectAvroWriter(data.Schema, options);
        return new ConnectAvroReader(AvroSchema.Parse(new(writer.Schema.Canonicalize(false))), options).Read(Encode(writer, data.Value));
    }
}
