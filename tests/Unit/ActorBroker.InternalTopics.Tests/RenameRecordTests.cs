using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.InternalTopics.Tests;

/// <summary>Freezes the bytes of docs/formats/deleted-topics.md.</summary>
public sealed class RenameRecordTests
{
    private const string Id = "00112233445566778899AABBCCDDEEFF";

    [Theory]
    [InlineData(258L, "0000000000000102")]
    [InlineData(null, "FFFFFFFFFFFFFFFF")]
    public void The_record_keeps_its_bytes(long? expiresAtMs, string expiry)
    {
        var change = new TopicRenamed(new TopicId(Guid.Parse(Id)), "b", new([new("a", 7)], expiresAtMs));
        var bytes = $"01A44E00{Id}0262{expiry}02" + "0261" + "0000000000000007" + "0000";

        Assert.Equal(bytes, Convert.ToHexString(MetadataRecordCodec.Encode(change)));
        Assert.Equal(change, MetadataRecordCodec.Decode(Convert.FromHexString(bytes)));
    }
}
