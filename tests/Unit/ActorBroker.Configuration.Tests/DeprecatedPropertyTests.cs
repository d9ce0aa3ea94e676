namespace ActorBroker.Configuration.Tests;

public sealed class DeprecatedPropertyTests
{
    [Fact]
    public void Broker_id_sets_the_node_id_with_a_warning()
    {
        using var files = new SettingsFiles();

        var loaded = files.Properties("broker.id=7");

        Assert.Equal(7, loaded.Options.Node.Id.Value);
        Assert.Matches("broker.id.*Use node.id", Assert.Single(loaded.Warnings));
    }
}
