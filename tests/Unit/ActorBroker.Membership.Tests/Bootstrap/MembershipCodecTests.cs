using System.Runtime.Serialization;
using ActorBroker.Membership.Bootstrap;
using ActorBroker.Model;
using Akka.Actor;

namespace ActorBroker.Membership.Tests.Bootstrap;

public sealed class MembershipCodecTests
{
    private const string OldRequest = "010100000002000000017001730168090001";
    private const string OldResponse = "0202000000017001730168090001";

    private static readonly Address Node = new("p", "s", "h", 9);

    private static readonly (MembershipMessage Message, string Hex)[] Samples =
    [
        (new DowningRequest(1, new(Node, 0x300000002), IsSenior: true, IsHearsay: true), $"{OldRequest}0100000000000000020000000300000001"),
        (new DowningResponse(new(Node, 0x300000002), IsGranted: true), $"{OldResponse}0200000003000000"),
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
    public void Messages_with_32_bit_uids_are_still_read()
    {
        Assert.Equal(new DowningRequest(1, new(Node, 2), IsSenior: true), MembershipCodec.Decode(Convert.FromHexString(OldRequest)));
        Assert.Equal(new DowningResponse(new(Node, 2), IsGranted: true), MembershipCodec.Decode(Convert.FromHexString(OldResponse)));
    }

    [Fact]
    public void Truncated_messages_are_rejected() => Assert.All(Samples, static sample =>
    {
        var bytes = Convert.FromHexString(sample.Hex);
        foreach (var length in Enumerable.Range(0, bytes.Length).Where(end => sample.Hex[..(2 * end)] is not (OldRequest or OldResponse)))
        {
            Assert.Throws<SerializationException>(() => MembershipCodec.Decode(bytes[..length]));
        }
    });
}
