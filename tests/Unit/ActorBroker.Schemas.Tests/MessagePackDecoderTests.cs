using static ActorBroker.Schemas.Tests.SchemaChecks;

namespace ActorBroker.Schemas.Tests;

public sealed class MessagePackDecoderTests
{
    [Theory]
    [InlineData("8201c401ffc3cfffffffffffffffff", "{'1':'0xff','true':18446744073709551615}")]
    [InlineData("93d6ff00000001d405aaff", "['1970-01-01T00:00:01.0000000+00:00','extension5:0xaa',-1]")]
    public void Values_are_shown(string hex, string json) => Assert.Equal(json, Preview(hex).Compact());

    [Theory]
    [InlineData("dd7fffffff", 1)]
    [InlineData("91db7fffffff", 1)]
    [InlineData("91c97fffffff01", 1)]
    [InlineData("91", 100_000)]
    public void Hostile_values_are_rejected(string hex, int times) => Rejects("invalid MessagePack", () => Preview(Repeat(hex, times)));

    private static JsonPreview Preview(string hex) => MessagePackDecoder.Preview(Convert.FromHexString(hex), 65_536);
}
