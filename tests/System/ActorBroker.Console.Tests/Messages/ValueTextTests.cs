using System.Text;
using ActorBroker.Schemas;
using ActorBroker.WebConsole.Messages.Showing;

namespace ActorBroker.WebConsole.Tests.Messages;

public sealed class ValueTextTests
{
    [Theory]
    [InlineData("68656c6c6f", "text", "hello")]
    [InlineData("", "text", "")]
    [InlineData("7b2261223a5b312c7b7d5d7d", "json", "{\n  \"a\": [\n    1,\n    {}\n  ]\n}")]
    [InlineData("7b2261223a", "text", "{\"a\":")]
    [InlineData("0000000000000011", "number", "17")]
    [InlineData("ffffffff", "number", "-1")]
    [InlineData("ff00fe0112", "hex", "ff00fe0112")]
    [InlineData("82a1610192c3c0a162cb3ff8000000000000", "hex", "82a1610192c3c0a162cb3ff8000000000000")]
    [InlineData("82a16101a16292c3c0", "msgpack", "{\n  \"a\": 1,\n  \"b\": [\n    true,\n    null\n  ]\n}")]
    [InlineData("00000000117b2261223a317d", "json", "{\n  \"a\": 1\n}")]
    public void Bytes_are_taken_for_what_they_look_like(string hex, string format, string text)
    {
        var shown = ValueText.Show(Convert.FromHexString(hex), ValueFormats.Auto);

        Assert.Equal((format, text, hex.Length / 2, false), (shown.Format, shown.Text, (int)shown.Bytes, shown.Cut));
    }

    [Fact]
    public void The_id_of_a_schema_is_named() => Assert.Equal("id 17", ValueText.Show(Convert.FromHexString("0000000011ff02"), ValueFormats.Auto).Schema);

    [Theory]
    [InlineData("text")]
    [InlineData("json")]
    [InlineData("hex")]
    [InlineData("number")]
    [InlineData("msgpack")]
    [InlineData("avro")]
    [InlineData("protobuf")]
    [InlineData("auto")]
    public void Damaged_bytes_are_shown_somehow_in_every_format(string format)
    {
        var random = new Random(17);
        for (var i = 0; i < 3_000; i++)
        {
            var bytes = new byte[random.Next(40)];
            random.NextBytes(bytes);
            if (bytes.Length > 2 && i % 3 == 0)
            {
                bytes[0] = (byte)(0x80 + (i % 32));
            }

            Assert.Equal(bytes.Length, ValueText.Show(bytes, format).Bytes);
        }
    }

    [Fact]
    public void Structures_without_an_end_do_not_take_the_stack()
    {
        var bytes = Enumerable.Repeat((byte)0x91, 1_000_000).ToArray();

        Assert.Equal("hex", ValueText.Show(bytes, ValueFormats.MessagePack).Format);
        Assert.Equal("hex", ValueText.Show([.. Enumerable.Repeat((byte)0x81, 1_000_000)], ValueFormats.Auto).Format);
    }

    [Fact]
    public void Large_values_are_cut_between_characters()
    {
        var text = ValueText.Show(Encoding.UTF8.GetBytes(new string('é', 1_000_000)), ValueFormats.Auto);
        var json = ValueText.Show(Encoding.UTF8.GetBytes($"[{string.Join(',', Enumerable.Repeat("{\"a\":\"é\"}", 100_000))}]"), ValueFormats.Auto);
        var hex = ValueText.Show(new byte[1_000_000], ValueFormats.Hex);

        Assert.Equal((2_000_000, true, 'é'), (text.Bytes, text.Cut, text.Text[^1]));
        Assert.Equal(("json", true), (json.Format, json.Cut));
        Assert.Equal(("hex", true), (hex.Format, hex.Cut));
        Assert.All([text, json, hex], static shown => Assert.InRange(shown.Text.Length, 1_000, ValueText.MaxBytes + 100));
    }

    [Fact]
    public void Avro_is_read_with_its_schema()
    {
        var schema = AvroSchema.Parse(new("""
            {"type":"record","name":"Order","namespace":"shop","fields":[
              {"name":"id","type":"long"},{"name":"note","type":["null","string"]},{"name":"at","type":{"type":"long","logicalType":"timestamp-millis"}},
              {"name":"price","type":{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}},{"name":"tags","type":{"type":"array","items":"string"}},
              {"name":"next","type":["null","Order"]},{"name":"state","type":{"type":"enum","name":"State","symbols":["OPEN","SENT"]}}]}
            """));
        byte[] value = [0, 0, 0, 0, 17, 34, 2, 4, .. "hi"u8, 0, 4, 0x04, 0xd2, 2, 2, .. "x"u8, 0, 0, 2];

        var shown = ValueText.Show(value, ValueFormats.Auto, new DisplaySchema(ValueFormats.Avro, "id 17", schema));

        Assert.Equal(("avro", "id 17"), (shown.Format, shown.Schema));
        Assert.Equal(
            """{"id":17,"note":"hi","at":"1970-01-01T00:00:00.0000000Z","price":"12.34","tags":["x"],"next":null,"state":"SENT"}""",
            string.Concat(shown.Text.Where(static one => !char.IsWhiteSpace(one))));
    }

    [Fact]
    public void Protobuf_is_read_by_the_numbers_of_its_fields()
    {
        var shown = ValueText.Show(Convert.FromHexString("0000000011000811120268691a020805"), ValueFormats.Auto, new DisplaySchema(ValueFormats.Protobuf, "id 17", null));

        Assert.Equal("""{"1":17,"2":"hi","3":{"1":5}}""", string.Concat(shown.Text.Where(static one => !char.IsWhiteSpace(one))));
    }
}
