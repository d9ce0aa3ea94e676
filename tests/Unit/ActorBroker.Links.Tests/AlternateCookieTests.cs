namespace ActorBroker.Links.Tests;

public sealed class AlternateCookieTests
{
    [Theory]
    [InlineData("old", "", "old", "new", false)]
    [InlineData("old", "new", "new", "old", false)]
    [InlineData("new", "old", "old", "new", false)]
    [InlineData("new", "old", "new", "", false)]
    [InlineData("old", "new", "new", "old", true)]
    [InlineData("new", "old", "old", "new", true)]
    public async Task Adjacent_steps_of_a_rotation_link(string cookie, string alternate, string other, string otherAlternate, bool isFirst)
    {
        await using var nodes = new TestNodes();
        var (one, two) = (Start(nodes, 1, cookie, alternate), Start(nodes, 2, other, otherAlternate));
        one.Links.IsFirstVersionSpoken = two.Links.IsFirstVersionSpoken = () => isFirst;

        one.SetPeers((two.Id, two.Address));
        two.SetPeers((one.Id, one.Address));

        await one.Hears<LinkUp>();
        await two.Hears<LinkUp>();
        Assert.Empty(one.Receiver.Heard<LinkRefused>().Concat(two.Receiver.Heard<LinkRefused>()));
    }

    [Theory]
    [InlineData("third", "old")]
    [InlineData("", "old")]
    [InlineData("", "")]
    [InlineData("old", "")]
    public async Task Any_other_cookie_is_rejected(string cookie, string listenersAlternate)
    {
        await using var nodes = new TestNodes();
        var (one, two) = (Start(nodes, 1, cookie, "new"), Start(nodes, 2, "new", listenersAlternate));

        one.SetPeers((two.Id, two.Address));

        await two.Hears<LinkRefused>();
        Assert.Contains("cookie", two.Receiver.Heard<LinkRefused>()[0].Reason);
        Assert.Empty(two.Receiver.Heard<LinkUp>());
    }

    private static TestNode Start(TestNodes nodes, int id, string cookie, string alternate) =>
        nodes.Start(id, options => options with { Cookie = cookie, AlternateCookie = alternate });
}
