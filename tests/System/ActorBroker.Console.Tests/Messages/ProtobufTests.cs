using ActorBroker.Schemas;
using ActorBroker.WebConsole.Messages.Showing;

namespace ActorBroker.WebConsole.Tests.Messages;

public sealed class ProtobufTests
{
    private const string Orders = """
        // An order; see /* below */ message Nothing {}
        syntax = "proto3";
        package shop;
        import "google/protobuf/timestamp.proto";
        import "parts.proto";
        option (made) = { by: "hand; }" };
        message Customer { string name = 1; }
        message Order {
          enum State { option allow_alias = true; OPEN = 0; SENT = 1 [deprecated = true]; LOST = -1; }
          message Line { parts.Part part = 1; sint32 change = 2; }
          reserved 9, 12 to 15;
          int64 id = 1;
          State state = 2 [deprecated = true, (note) = "a]"];
          repeated Line lines = 3;
          map<string, double> prices = 4;
          repeated int32 sizes = 5;
          oneof way { string post = 6; bool pick_up = 7; }
          .shop.Customer customer = 8;
          google.protobuf.Timestamp at = 10;
          map<int32, State> states = 11;
          optional bytes seal = 0x10;
        }
        service Shop { rpc Buy (Order) returns (Order) { option x = 1; } }
        """;

    private const string Parts = """syntax = "proto2"; package parts; message Part { required string name = 1; }""";

    [Theory]
    [InlineData("0811", """{"id":17}""")]
    [InlineData("1001", """{"state":"SENT"}""")]
    [InlineData("10ffffffffffffffffff01", """{"state":"LOST"}""")]
    [InlineData("1005", """{"state":5}""")]
    [InlineData("1a070a030a01781003", """{"lines":[{"part":{"name":"x"},"change":-2}]}""")]
    [InlineData("220c0a016111000000000000f83f", """{"prices":{"a":1.5}}""")]
    [InlineData("2a03019601", """{"sizes":[1,150]}""")]
    [InlineData("28012802", """{"sizes":[1,2]}""")]
    [InlineData("3801", """{"pick_up":true}""")]
    [InlineData("42040a026869", """{"customer":{"name":"hi"}}""")]
    [InlineData("52020805", """{"at":{"seconds":5}}""")]
    [InlineData("5a0408071001", """{"states":{"7":"SENT"}}""")]
    [InlineData("820102ff00", """{"seal":"0xff00"}""")]
    [InlineData("980607", """{"99":7}""")]
    public void Fields_have_the_names_of_the_schema(string message, string text) => Assert.Equal(text, Show(Parse(Orders, [Parts]), "0202" + message));

    [Fact]
    public void A_value_says_which_message_it_is()
    {
        var schema = Parse(Orders, [Parts]);

        Assert.Equal("""{"name":"hi"}""", Show(schema, "000a026869"));
        Assert.Equal("""{"change":1}""", Show(schema, "0402001002"));
        Assert.Equal("""{"2":2}""", Show(schema, "020a1002"));
    }

    [Fact]
    public void A_type_that_no_file_has_is_shown_by_its_numbers() => Assert.Equal("""{"lines":[{"part":{"1":5}}]}""", Show(Parse(Orders, []), "02021a040a020805"));

    [Fact]
    public void A_damaged_schema_is_refused()
    {
        for (var end = 0; end < Orders.Length; end += 7)
        {
            try
            {
                _ = Parse(Orders[..end], []);
                _ = Parse(Orders[end..], []);
            }
            catch (FormatException e)
            {
                Assert.NotEmpty(e.Message);
            }
        }

        Assert.Throws<FormatException>(static () => Parse(string.Concat(Enumerable.Repeat("message A {", 100_000)), []));
    }

    private static ProtobufSchema Parse(string text, string[] parts) => ProtobufSchema.Parse(
        new(text) { References = [.. parts.Select(static part => new ReferencedSchema("parts.proto", part))], Lenient = true });

    /// <param name="hex">What follows the id of the schema.</param>
    private static string Show(ProtobufSchema schema, string hex)
    {
        var shown = ValueText.Show(Convert.FromHexString("0000000011" + hex), ValueFormats.Auto, new DisplaySchema(ValueFormats.Protobuf, "id 17", null) { Protobuf = schema });
        Assert.Equal(("protobuf", "id 17"), (shown.Format, shown.Schema));
        return string.Concat(shown.Text.Where(static one => !char.IsWhiteSpace(one)));
    }
}
