using static ActorBroker.Schemas.Tests.SchemaChecks;

namespace ActorBroker.Schemas.Tests;

public sealed class ConfluentFramingTests
{
    [Theory]
    [InlineData(new[] { 0 }, "000000010200ff")]
    [InlineData(new[] { 1, 0 }, "0000000102040200ff")]
    public void Ids_and_indexes_round_trip(int[] indexes, string hex)
    {
        var framed = ConfluentFraming.Frame(258, [255], indexes);
        var read = ConfluentFraming.ReadMessageIndexes(framed.AsMemory(ConfluentFraming.IdPrefixBytes));

        Assert.Equal((hex, 258), (Convert.ToHexStringLower(framed), ConfluentFraming.ReadId(framed)));
        Assert.Equal(indexes, read.Indexes);
        Assert.Equal([255], read.Payload.ToArray());
    }

    [Fact]
    public void A_guid_is_in_printed_order()
    {
        var guid = Guid.NewGuid();
        var header = ConfluentFraming.GuidHeader(guid);

        Assert.Equal(($"01{guid:N}", guid), (Convert.ToHexStringLower(header), ConfluentFraming.ReadGuid(header)));
    }

    [Fact]
    public void A_huge_index_count_is_rejected() =>
        Rejects("nested", () => ConfluentFraming.ReadMessageIndexes(Convert.FromHexString("feffffff07")));
}
