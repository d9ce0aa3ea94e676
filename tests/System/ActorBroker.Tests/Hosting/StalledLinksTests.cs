using ActorBroker.Model;
using ActorBroker.Node;

namespace ActorBroker.Tests.Hosting;

public sealed class StalledLinksTests
{
    /// <summary>Each sample has the link's failures so far, and a minus if membership does not hear the node.</summary>
    [Theory]
    [InlineData("1 1 2 2", true)]
    [InlineData("1 1 1", false)]
    [InlineData("1- 1- 2", false)]
    [InlineData("5- 9- 9 9", false)]
    [InlineData("1 2 0", false)]
    public void A_link_is_stalled_after_two_failures_while_its_node_responds(string samples, bool isStalled)
    {
        var sample = "";
        var links = new StalledLinks(() => sample == "0" ? [] : [(new NodeId(2), sample[0] - '0')], _ => !sample.EndsWith('-'));

        var results = samples.Split(' ').Select(next =>
        {
            sample = next;
            return links.Find();
        }).ToList();

        Assert.Equal(isStalled, results[^1].Contains(new NodeId(2)));
    }
}
