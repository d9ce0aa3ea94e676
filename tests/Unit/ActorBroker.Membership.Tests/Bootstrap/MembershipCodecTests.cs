using System.Runtime.Serialization;
using ActorBroker.Membership.Bootstrap;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Membership.Tests.Bootstrap;

public sealed class MembershipCodecTests
{
    private static readonly Address Node = new("p", "s", "h", 9);

    private static readonly (MembershipMessage Message, string Hex)[] Samples =
    [
        (new DowningRequest(1, new UniqueAddress(Node, 2), IsSenior: true), "010100000002000000017001730168090001"),
        (new DowningResponse(new UniqueAddress(Node, 2), IsGranted: true), "0202000000017001730168090001"),
        (new MemberListRequest(), "03"),
        (new UpMembers(new NodeId(1), [(new NodeId(2), Node)]), "04010000000100020000000170017301680900"),
        (new JoinBlocked(new NodeId(1), [new NodeId(2)]), "0501000000010002000000"),
        (new LinkQuery(), "06"),
        (new LinkReport([Node]), "0701000170017301680900"),
    ];

    [Fact]
    public void The_wire_format_is_stable() => Assert.All(Samples, static sample =>
    {
        Assert.Equal(sample.Hex, Convert.ToHexString(MembershipCodec.Encode(sample.Message)));
        Assert.Equal(sample.Hex, Convert.ToHexString(MembershipCodec.Encode(MembershipCodec.Decode(Convert.FromHexString(sample.Hex)))));
    });

    [Fact]
    public void Truncated_messages_are_rejected() => Assert.All(Samples, static sample =>
    {
        var bytes = Convert.FromHexString(sample.Hex);
        for (var length = 0; length < bytes.Length; length++)
        {
            Assert.Throws<SerializationException>(() => MembershipCodec.Decode(bytes[..length]));
        }
    });
}
