using ActorBroker.Model;

namespace ActorBroker.Links.Tests;

/// <summary>Version 1 of the protocol, which nodes of version 0.1.0 speak, and others as long as there may be such nodes.</summary>
public sealed class FirstVersionTests
{
    private const int IdentityBytes = 48;
    private const int ProofBytes = 32;

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    public async Task Nodes_find_each_other_while_one_of_them_may_not_know_yet_that_it_was_left(bool isSpokenHere, bool isSpokenThere)
    {
        await using var nodes = new TestNodes();
        var (one, two) = (Start(nodes, 1, isSpokenHere), Start(nodes, 2, isSpokenThere));

        one.SetPeers((two.Id, two.Address));

        await one.Hears<LinkUp>();
    }

    [Fact]
    public async Task Who_speaks_it_hears_the_proof_first()
    {
        await using var nodes = new TestNodes();
        using var peer = RawPeer.Connect(Start(nodes, 1, isSpoken: true));

        peer.SendHello(TestNodes.Options(2), wanted: 1, version: 1);

        Assert.Equal(1 + IdentityBytes + ProofBytes, peer.ReadFrame().Length);
    }

    [Fact]
    public async Task With_another_cookie_it_is_of_no_use()
    {
        await using var nodes = new TestNodes();
        var (one, two) = (Start(nodes, 1, isSpoken: true), nodes.Start(2, static options => options with { Cookie = "another secret" }));
        two.Links.IsFirstVersionSpoken = static () => true;

        one.SetPeers((two.Id, two.Address));

        await one.Hears<LinkRefused>();
        Assert.Contains("cookie", one.Receiver.Heard<LinkRefused>()[0].Reason);
    }

    [Fact]
    public async Task A_cluster_that_has_left_it_refuses_it_and_says_why()
    {
        await using var nodes = new TestNodes();
        using var peer = RawPeer.Connect(Start(nodes, 1, isSpoken: false));

        peer.SendHello(TestNodes.Options(2), wanted: 1, version: 1);

        Assert.Contains("version 0.1.0 of ActorBroker, which this cluster no longer supports", peer.ReadRefusal());
    }

    [Fact]
    public async Task A_node_that_does_not_know_the_cluster_yet_says_nothing()
    {
        await using var nodes = new TestNodes();
        var one = nodes.Start(1);
        using var peer = RawPeer.Connect(one);

        peer.SendHello(TestNodes.Options(2), wanted: 1, version: 1);

        Assert.Throws<EndOfStreamException>(peer.ReadFrame);
        Assert.Empty(one.Receiver.Heard<LinkRefused>());
    }

    private static TestNode Start(TestNodes nodes, int id, bool isSpoken)
    {
        var node = nodes.Start(id);
        node.Links.IsFirstVersionSpoken = () => isSpoken;
        return node;
    }
}
