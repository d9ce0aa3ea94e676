using System.Buffers;
using System.Text;
using ActorBroker.Connect.Data.Converters;
using ActorBroker.Connect.Data.Transforms;
using ActorBroker.Connect.Testing;

namespace ActorBroker.Connect.Data.Tests;

/// <summary>What a recorded case of one record cannot show.</summary>
public sealed class DataModelTests
{
    private static readonly ConnectSchema Row = ConnectSchema.Struct([new("id", ConnectSchema.Int64 with { Default = 5L })]);

    [Fact]
    public void A_derived_schema_does_not_inherit_cached_results()
    {
        _ = (Row.GetHashCode(), Row.Optional());

        var named = Row with { Name = "Row" };

        Assert.Equal(ConnectSchema.Struct(Row.Fields) with { Name = "Row" }, named);
        Assert.Equal("Row", named.Optional().Name);
    }

    [Fact]
    public void A_struct_checks_assignments_and_reads_defaults()
    {
        var row = new ConnectStruct(Row);

        Assert.Throws<ConnectDataException>(() => row["id"] = 1);
        Assert.Throws<ConnectDataException>(() => row["other"] = 1L);
        Assert.Equal((5L, null), (row["id"], row.GetWithoutDefault("id")));
    }

    [Theory, InlineData(3), InlineData(100)]
    public void A_map_compares_keys_by_content(byte count)
    {
        var map = new ConnectMap { [null] = "none" };
        for (var i = 0; i < 2 * count; i++)
        {
            map[new[] { (byte)(i % count) }] = i;
        }

        Assert.Equal((count + 1, count + 2, "none"), (map.Count, map[new byte[] { 2 }], map[null]));
    }

    [Theory, InlineData("-1.25", 1, "-1.3"), InlineData("1E-8", 9, "0.000000010"), InlineData("149", -2, "100")]
    public void Decimals_round_halves_away_from_zero(string text, int scale, string expected) =>
        Assert.Equal(expected, ConnectDecimal.Parse(text).Rescale(scale).ToPlainString());

    [Fact]
    public void A_schemaless_key_has_the_member_order_of_Java()
    {
        var transform = PluginHarness.Create<ValueToKeyTransform>(new() { ["fields"] = "id,region,customer" });
        var value = new ConnectJsonReader().Payload("""{"id":1,"region":2,"customer":3}"""u8);

        var key = transform.Apply(new() { Topic = "t", Value = new(null, value) }).Key;

        Assert.Equal("""{"region":2,"id":1,"customer":3}""", Encoding.UTF8.GetString(new ConnectJsonWriter().Payload(key)));
    }

    [Fact]
    public async Task More_schemas_than_the_cache_holds_are_not_confused()
    {
        var converter = PluginHarness.Create<ConnectJsonConverter>(new() { ["schemas.cache.size"] = "2" });
        foreach (var name in "aababcacb")
        {
            ConnectData data = new ConnectStruct(ConnectSchema.Struct([new($"{name}", ConnectSchema.Int32)]), [(int)name]);
            var bytes = new ArrayBufferWriter<byte>();
            await converter.WriteAsync("t", data, bytes, default);

            Assert.Equal(data, await converter.ReadAsync("t", bytes.WrittenMemory, default));
        }
    }

    [Fact]
    public void Extreme_nesting_and_exponents_are_bounded()
    {
        var deep = new string('[', 100_000);

        Assert.Throws<ConnectDataException>(() => new ConnectJsonReader().Payload(Encoding.UTF8.GetBytes(deep)));
        Assert.Equal(deep, HeaderTextParser.Parse(deep).Value);
        Assert.Equal(0, new ConnectJsonReader().Payload("1e2000000000"u8, ConnectSchema.Int32));
        Assert.Throws<ConnectDataException>(((ConnectDecimal)HeaderTextParser.Parse("1e2000000000").Value!).ToPlainString);
    }

    [Fact]
    public async Task Damaged_input_causes_only_data_errors()
    {
        var converter = PluginHarness.Create<ConnectJsonConverter>([]);
        var original = """
            {"schema":{"type":"map","keys":{"type":"int8"},"values":{"type":"bytes","doc":"é","default":"AQ=="}},"payload":[[1,"AA=="]]}
            """u8.ToArray();
        var random = new Random(1);
        for (var i = 0; i < 2000; i++)
        {
            var bytes = original[..^(i % 3 == 0 ? random.Next(30) : 0)];
            bytes[random.Next(bytes.Length)] = i % 2 == 0 ? (byte)random.Next(256) : original[random.Next(original.Length)];

            var error = await Record.ExceptionAsync(() => converter.ReadAsync("t", bytes, default).AsTask());

            Assert.True(error is null or ConnectDataException, $"{error}");
            Assert.NotNull(HeaderTextParser.Parse(Encoding.UTF8.GetString(bytes)).Schema);
        }
    }

    [Fact]
    public void Joda_patterns_have_ISO_weeks_calendar_years_and_fractions()
    {
        var zone = TimeZoneInfo.CreateCustomTimeZone("test", TimeSpan.FromMinutes(-210), null, null);
        var format = new JavaDateFormat("YYYY-MM-dd HH:mm SS xxxx-ww-e ZZ", zone, joda: true);

        Assert.Equal("2021-01-01 20:30 12 2020-53-5 -03:30", format.Format(1_609_545_600_123));
    }
}
