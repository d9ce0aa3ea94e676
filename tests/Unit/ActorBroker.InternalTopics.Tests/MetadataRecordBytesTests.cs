using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.InternalTopics.Tests;

/// <summary>The bytes of journals that exist: an event is written as it always was, and read from what was written.</summary>
public sealed class MetadataRecordBytesTests
{
    private static readonly TopicId Topic = new(new Guid("00112233-4455-6677-8899-aabbccddeeff"));
    private static readonly Guid Incarnation = new("ffeeddcc-bbaa-9988-7766-554433221100");
    private static readonly NodeId One = new(1);
    private static readonly NodeId Two = new(2);

    public static TheoryData<MetadataEvent, string> Written => new()
    {
        { new BrokerRegistered(new BrokerImage(One, new BrokerEpoch(7), Incarnation, [new BrokerEndpoint("PLAINTEXT", "localhost", 9092)], "a", Fenced: true)), "01000000000001ffeeddccbbaa998877665544332211000000000000000007020a504c41494e544558540a6c6f63616c686f737423840000000102610100" },
        { new BrokerRegistered(new BrokerImage(One, new BrokerEpoch(7), Incarnation, [], null, Fenced: false) { InControlledShutdown = true }), "01000100000001ffeeddccbbaa998877665544332211000000000000000007010100000100" },
        { new BrokerRegistered(new BrokerImage(One, new BrokerEpoch(7), Incarnation, [], null, Fenced: false) { LogDirs = [Topic.Value] }), "0100030000000100ffeeddccbbaa99887766554433221100000000000000000701010000000100110200112233445566778899aabbccddeeff" },
        { new BrokerChanged(One, new BrokerEpoch(7), Fenced: true), "01110000000001000000000000000701000101" },
        { new BrokerChanged(One, new BrokerEpoch(7), InControlledShutdown: true), "01110100000001000000000000000701010101" },
        { new BrokerChanged(One, new BrokerEpoch(7), LogDirs: [Topic.Value]), "0111020000000100000000000000070102110200112233445566778899aabbccddeeff" },
        { new BrokerUnregistered(One, new BrokerEpoch(7)), "01010000000001000000000000000700" },
        { new TopicCreated(Topic, "orders"), "010200076f726465727300112233445566778899aabbccddeeff00" },
        { new PartitionCreated(Topic, new PartitionImage(3, [Two, One], [One], One, new LeaderEpoch(4), new PartitionEpoch(9))), "0103000000000300112233445566778899aabbccddeeff0300000002000000010200000001010100000001000000040000000900" },
        { new PartitionCreated(Topic, new PartitionImage(3, [Two, One], [One], One, new LeaderEpoch(4), new PartitionEpoch(9)) { Elr = [Two] }), "0103020000000300112233445566778899aabbccddeeff03000000020000000102000000010101000000010000000400000009010201050200000002020101" },
        { new PartitionChanged(Topic, 3, Isr: [One], Leader: One), "0105000000000300112233445566778899aabbccddeeff0200050200000001010400000001" },
        { new PartitionChanged(Topic, 3, Isr: [], Leader: NodeId.None, Elr: [Two], LastKnownElr: [One]), "0105020000000300112233445566778899aabbccddeeff040001010104ffffffff0605020000000207050200000001" },
        { new TopicDeleted(Topic), "01090000112233445566778899aabbccddeeff00" },
        { new ConfigChanged(ConfigResource.Topic("orders"), "retention.ms", "5"), "01040002076f72646572730d726574656e74696f6e2e6d73023500" },
        { new ConfigChanged(ConfigResource.AllBrokers, "retention.ms", null), "01040004010d726574656e74696f6e2e6d730000" },
        { new ProducerIdsAllocated(One, new BrokerEpoch(7), 3000), "010f000000000100000000000000070000000000000bb800" },
        { new AclCreated(Incarnation, new Acl(ResourceType.Topic, "orders", AclPatternType.Literal, "User:alice", "*", AclOperation.Read, AclPermission.Allow)), "011200ffeeddccbbaa9988776655443322110002076f7264657273030b557365723a616c696365022a030300" },
        { new AclDeleted(Incarnation), "011300ffeeddccbbaa9988776655443322110000" },
        { new FeatureLevelSet("metadata.version", 22), "010c00116d657461646174612e76657273696f6e001600" },
        { new FirstReleaseShutOut(), "01140000" },
    };

    [Theory]
    [MemberData(nameof(Written))]
    public void An_event_has_the_bytes_that_it_always_had(MetadataEvent change, string hex)
    {
        Assert.Equal(hex, Convert.ToHexStringLower(MetadataRecordCodec.Encode(change)));
        Assert.Equal(hex, Convert.ToHexStringLower(MetadataRecordCodec.Encode(MetadataRecordCodec.Decode(Convert.FromHexString(hex)))));
    }
}
