using ActorBroker.Engine.Remoting;
using ActorBroker.Model;

namespace ActorBroker.Engine.Tests.Remoting;

public sealed class AlternateCookieTests
{
    [Theory]
    [InlineData("old", "old", "new", true)]
    [InlineData("new", "old", "new", true)]
    [InlineData("third", "old", "new", false)]
    [InlineData("", "old", "new", false)]
    [InlineData("", "old", "", false)]
    [InlineData("old", "new", "", false)]
    public void A_listener_accepts_only_its_two_cookies(string diallersCookie, string cookie, string alternate, bool isAccepted)
    {
        var dialler = new Handshake(new PeerSetup(new NodeId(1), "cluster", diallersCookie), isDialler: true);
        var listener = new Handshake(new PeerSetup(new NodeId(2), "cluster", cookie) { AlternateCookie = alternate }, isDialler: false);

        var greeting = Assert.Single(listener.Take(dialler.First));
        var proof = Assert.Single(dialler.Take(greeting));
        dialler.Take(Assert.Single(listener.Take(proof)));

        Assert.Equal((isAccepted, isAccepted), (dialler.IsDone, listener.IsDone));
    }
}
