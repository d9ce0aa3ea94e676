using ActorBroker.FaultHarness.Checkers;

namespace ActorBroker.Faults.Tests;

public sealed class RegistryHistoryTests
{
    private static readonly SeenVersion First = new("s", 1, 1, "a");

    [Theory]
    [InlineData("t", 1, 1, "b", "id 1 changed")]
    [InlineData("t", 1, 2, "a", "the id of a changed")]
    [InlineData("s", 1, 2, "b", "version (s, 1) changed")]
    [InlineData("s", 2, 1, "a", "the version of (s, 1) changed")]
    public void A_contradiction_is_an_anomaly(string subject, int version, int id, string schema, string expected)
    {
        var history = new RegistryHistory();
        history.Add(First);

        history.Add(new(subject, version, id, schema));

        Assert.StartsWith(expected, Assert.Single(history.GetAnomalies()));
    }

    [Fact]
    public void A_listing_may_have_more_versions_but_not_fewer()
    {
        var history = new RegistryHistory();
        history.Add(First);

        history.AddListing(1, history.GetVersions(), [First, First with { Subject = "t" }]);
        history.AddListing(2, history.GetVersions(), [First]);

        Assert.StartsWith("node 2 has lost", Assert.Single(history.GetAnomalies()));
    }
}
