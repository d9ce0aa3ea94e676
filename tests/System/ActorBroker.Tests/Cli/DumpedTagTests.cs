using ActorBroker.Cli.Dump;
using ActorBroker.Protocol;
using ActorBroker.Protocol.GroupRecords;
using ActorBroker.Protocol.MetadataRecords;

namespace ActorBroker.Tests.Cli;

public sealed class DumpedTagTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void New_tagged_fields_are_printed_only_when_set(bool isSet)
    {
        var acl = new AccessControlEntryRecord { DecimalRange = isSet ? "10.0.0.0/8" : "" };
        var topology = new StreamsGroupTopologyValue { Description = new byte[isSet ? 1 : 0] };
        var metadata = new StreamsGroupMetadataValue { StoredDescriptionTopologyEpoch = isSet ? 0 : -1 };

        var aclText = InternalRecordText.Decode(RecordKind.Metadata, null, [1, (byte)acl.RecordType, 0, .. Encode(acl)]).Value!;

        Assert.Equal(isSet, aclText.Contains("decimalRange"));
        Assert.Equal(isSet, GroupText(topology).Contains("description"));
        Assert.Equal(isSet, GroupText(metadata).Contains("DescriptionTopologyEpoch"));
    }

    [Fact]
    public void The_secrets_of_a_link_are_hidden()
    {
        var link = new ClusterLinkRecord
        {
            Properties = [new() { Name = "sasl.mechanism", Value = "PLAIN" }, new() { Name = "sasl.jaas.config", Value = "hunter2" }],
        };

        var text = InternalRecordText.Decode(RecordKind.Metadata, null, [1, 0x90, 0x4e, 0, .. Encode(link)]).Value;

        Assert.Contains("PLAIN", text);
        Assert.DoesNotContain("hunter2", text);
    }

    private static string GroupText(IRecordValue value) =>
        InternalRecordText.Decode(RecordKind.Groups, [0, (byte)value.RecordType, 0, 0], [0, 0, .. Encode(value)]).Value!;

    private static byte[] Encode(IMessage message)
    {
        using var writer = new ProtocolWriter();
        message.Write(writer, 0);
        return writer.ToArray();
    }
}
