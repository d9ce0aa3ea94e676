using System.Text;
using System.Text.Json;
using ActorBroker.Client.Serdes;
using ActorBroker.Sql.Engine.Formats;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Types;
using static ActorBroker.Sql.Tests.FormatRows;

namespace ActorBroker.Sql.Tests;

public sealed class PlainFormatTests
{
    [Theory]
    [InlineData("JSON", """{"b":"2","a":{ "x" : [1, " "] },"c":[{}]}""", """["{\"x\":[1,\" \"]}",2]""")]
    [InlineData("JSON", """{"A":"exact","a":"other","b":1,"b":2.9}""", """["exact",2]""")]
    [InlineData("JSON", """{"\u0061":"\n","b":1e2}""", """["\n",100]""")]
    [InlineData("JSON", "\uFEFF { \"b\" : 1 }\r\n", "[null,1]")]
    [InlineData("JSON", "\0\0\0\0\u0007{}", "[null,null]")]
    [InlineData("JSON", "null", null)]
    [InlineData("DELIMITED", "\uFEFFa, 1\r\n", """["a",1]""")]
    [InlineData("DELIMITED", "12\" vinyl,", """["12\" vinyl",null]""")]
    [InlineData("DELIMITED", "\"a\nb\",\"1\"", """["a\nb",1]""")]
    public void Text_is_read_as_producers_write_it(string format, string text, string? expected) =>
        Assert.Equal(expected, Read(Part(format, SqlType.String, SqlType.Int), Encoding.UTF8.GetBytes(text)));

    [Theory]
    [InlineData("JSON", """{"a":"secret","c":tru}""", "not valid JSON at line 1, byte 22")]
    [InlineData("JSON", "", "not valid JSON")]
    [InlineData("JSON", """{"b":"secret"}""", "B: The value is not a valid INTEGER")]
    [InlineData("JSON", """{"b":2147483648}""", "Use BIGINT")]
    [InlineData("JSON", """{"b":1e999999999}""", "not a valid INTEGER")]
    [InlineData("JSON", "[1]", "WRAP_SINGLE_VALUE")]
    [InlineData("DELIMITED", "secret;1", "VALUE_DELIMITER")]
    [InlineData("DELIMITED", "\"secret\"x,1", "quoted field")]
    [InlineData("AVRO", "secret", "no schema id")]
    public void An_error_names_the_cause_without_quoting_the_record(string format, string text, string cause)
    {
        var error = Assert.Throws<FormatException>(() => Read(Part(format, SqlType.String, SqlType.Int), Encoding.UTF8.GetBytes(text)));
        Assert.Contains(cause, error.Message);
        Assert.DoesNotContain("secret", error.Message);
    }

    [Fact]
    public void The_scanner_accepts_exactly_what_the_framework_accepts()
    {
        const string Alphabet = "{}[]\",:\\ \t-+.0189eEutfn\u0001";
        var (random, reader) = (new Random(1), Part("JSON", SqlType.String).CreateReader(null));
        for (var i = 0; i < 5000; i++)
        {
            var text = """{"a":[1,{"b":null}],"a name of over 16 bytes":"x\u00e9\\\"y", "n":-0.5e+10,"o":{"t":true,"f":[false,[],{}]}}""";
            var at = random.Next(1, text.Length);
            text = text.Remove(at, random.Next(2)).Insert(at, new(random.GetItems<char>(Alphabet, random.Next(3))));
            var bytes = Encoding.UTF8.GetBytes(i % 10 == 0 ? text[..at] : text);
            var expected = Record.Exception(() => JsonElement.Parse(bytes)) is null ? null : typeof(FormatException);
            Assert.True(expected == Record.Exception(() => reader.Read(bytes, new object?[1]))?.GetType(), text);
        }
    }

    [Fact]
    public void One_reader_follows_changing_property_orders()
    {
        var (random, reader, row) = (new Random(1), Part("JSON", SqlType.Int, SqlType.Int).CreateReader(null), new object?[2]);
        string[] names = ["a", "b", "ab", "c"];
        for (var i = 0; i < 500; i++)
        {
            random.Shuffle(names);
            var properties = names.Select((name, index) => $"\"{name}\":{new string(' ', random.Next(3))}{index}");
            reader.Read(Encoding.UTF8.GetBytes($"{{{string.Join(',', properties)}}}"), row);
            Assert.Equal([Array.IndexOf(names, "a"), Array.IndexOf(names, "b")], row);
        }
    }

    [Fact]
    public void Deep_nesting_is_a_bad_record() => Assert.Throws<FormatException>(() =>
        Read(Part("JSON", SqlType.String), Encoding.UTF8.GetBytes($"{{\"x\":{new string('[', 100_000)}{new string(']', 100_000)}}}")));

    [Fact]
    public void A_column_that_is_not_read_is_not_decoded() =>
        Assert.Equal("[2]", Read(Part("JSON", SqlType.Int, SqlType.Int), """{"a":"bad","b":2}"""u8, slots: [-1, 0]));

    [Theory]
    [InlineData(',')]
    [InlineData(' ')]
    [InlineData('\t')]
    [InlineData('.')]
    public void Delimited_scalars_survive_a_round_trip(char delimiter)
    {
        var part = Part("DELIMITED", ScalarTypes) with { Format = new(SqlFormatKind.Delimited) { Delimiter = delimiter } };
        Assert.Equal($"[{Scalars}]", Read(part, Write(part, $"[{Scalars}]")));
    }

    [Theory]
    [InlineData("KAFKA", "00000102")]
    [InlineData("JSON", "323538")]
    [InlineData("AVRO", "00000000018404")]
    public void A_single_key_column_is_a_bare_value(string format, string hex)
    {
        var (part, registry) = (Part(format, SqlType.Int) with { IsKey = true }, new FormatTestRegistry());
        Assert.Equal(hex, Convert.ToHexString(Write(part, "[258]", registry)));
        Assert.Equal("[258]", Read(part, Convert.FromHexString(hex), registry));
        Assert.Null(Write(part, "[null]", registry));
    }

    [Fact]
    public void Unsupported_columns_and_options_are_rejected() => Assert.All(
        [
            Part("KAFKA", SqlType.Boolean), Part("KAFKA", SqlType.Int, SqlType.Int), Part("NONE"), Part("DELIMITED", Point),
            Part("JSON", SqlType.Array(SqlType.Map(SqlType.String, Point))) with { IsKey = true },
            Part("JSON", Point) with { Format = new(SqlFormatKind.Json) { Delimiter = ';' } },
            Part("JSON", Point, Point) with { Format = new(SqlFormatKind.Json) { WrapSingleValue = false } },
        ],
        (SqlRecordPart part) => Assert.Throws<SqlException>(() => part.Format.Validate(part.Columns, part.IsKey, default)));

    [Theory]
    [InlineData("N DOUBLE, M STRING, L ARRAY<STRUCT<`X` BIGINT>>", """{"n":1,"m":1,"l":[]}""", """{"N":1.5,"m":[],"l":[{"x":1}]}""", "{")]
    [InlineData("id BIGINT, ID BOOLEAN, Z STRING", """{"id":1,"ID":true,"z":null}""", "", "\r")]
    [InlineData("ROWVAL STRING", "plain", "text")]
    [InlineData("ROWVAL BIGINT", "\0\0\0\0\u0001\0\0\0")]
    [InlineData("ROWVAL BYTES", "\0\0\0\0\u0009x")]
    public async Task Columns_are_sampled(string expected, params string[] records)
    {
        var part = await SqlSampler.DetectAsync(
            "t", false, [.. records.Select(text => new RecordFrame(Encoding.UTF8.GetBytes(text)))], new FormatTestRegistry(), default);
        Assert.Equal(expected, string.Join(", ", part.Columns.Select(column => $"{column.Name} {column.Type}")));
    }

    [Fact]
    public void A_sampled_integer_column_does_not_truncate() =>
        Assert.Throws<FormatException>(() => Read(Part("JSON", SqlType.BigInt) with { IsSampled = true }, """{"a":1.5}"""u8));

    [Fact]
    public void The_stored_format_is_frozen_and_detects_truncation()
    {
        const string Hex = "011C" + "0000" + "0102" + "020D" + "0380C8AFA025" + "04FEE007" + "050C612C22C3A922" + "06060001FF"
            + "078CB502" + "08F8BBC603" + "0901" + "0A040604FF6A" + "0B040D02050258020002020D0205025802000204"
            + "0C0205026B0D0205025802000206" + "0D0205024C0B0005000B02050261";
        object?[] row = [null, .. Row(Part("JSON", AllTypes), $"[{Scalars},{Nested}]")];
        var bytes = SqlRowSerde.Instance.Serialize(row);
        Assert.Equal(Hex, Convert.ToHexString(bytes));
        Assert.Equal($"[null,{Scalars},{Nested}]", SqlJson.ToText(SqlRowSerde.Instance.Deserialize(bytes), SqlType.Null));
        Assert.All(Enumerable.Range(0, bytes.Length), length =>
            Assert.Throws<InvalidDataException>(() => SqlRowSerde.Instance.Deserialize(bytes.AsSpan(0, length))));
    }
}
