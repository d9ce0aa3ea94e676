namespace ActorBroker.Configuration.Tests;

public sealed class SettingsInputTests : IDisposable
{
    private readonly SettingsFiles files = new();

    public void Dispose() => files.Dispose();

    [Fact]
    public void Latin1_is_read_in_properties_and_in_hocon_includes()
    {
        files.Write("rack.conf", "actorbroker.node.rack = malmö");

        Assert.Equal("malmö", files.Properties("broker.rack=malmö").Options.Node.Rack);
        Assert.Equal("malmö", files.Hocon("include \"rack\"").Options.Node.Rack);
    }

    [Fact]
    public void Booleans_ignore_case() => Assert.False(files.Properties("delete.topic.enable=False").Options.Topics.DeleteEnabled);

    [Fact]
    public void Milliseconds_may_have_a_zero_fraction() =>
        Assert.Equal(90_000L, files.Properties("connections.max.idle.ms=90000.0").Options.Limits.ConnectionsMaxIdleMs);

    [Fact]
    public void An_override_replaces_a_line_of_the_file()
    {
        files.Sources = new() { Overrides = ["num.partitions=4", "listeners=PLAINTEXT://a:1,QUORUM://a:2"] };

        var options = files.Properties("num.partitions=wrong", "controller.listener.names=QUORUM").Options;

        Assert.Equal((4, 1), (options.Topics.NumPartitions, Assert.Single(options.Listeners).Port));
    }

    [Theory]
    [InlineData("log.roll.hours=24 # daily", "Move the comment")]
    [InlineData("num.partitions='3'", "Remove the quotes")]
    [InlineData("log.retention.hours=1.5", "whole number")]
    [InlineData("connections.max.idle.ms=600.000", "whole number")]
    public void An_error_names_the_users_key_and_line(string line, string advice)
    {
        var error = files.Error("broker.rack=a\\", "  b", line);

        Assert.Contains($"server.properties:3: {line.Split('=')[0]}: ", error);
        Assert.Contains(advice, error);
    }

    [Theory]
    [InlineData("broker.rack=\"a\"", "quotes")]
    [InlineData("broker.rack=a\t# first", "comment")]
    [InlineData(@"log.dirs=D:\tmp", "backslash")]
    [InlineData(@"broker.rack=a \ ", "does not continue")]
    [InlineData("advertised.host.name=a", "advertised.listeners")]
    [InlineData("zookeeper.connect=a:2181", "controller.quorum.voters")]
    [InlineData("topics.defaults.remote.storage.enable=true", "no tiered storage")]
    public void A_line_that_does_not_mean_what_it_seems_to_gets_a_warning(string line, string advice) =>
        Assert.Contains(advice, Assert.Single(files.Properties(line).Warnings));

    [Theory]
    [InlineData("tls { client-auth = required }", "Write actorbroker.tls.client-auth")]
    [InlineData("num.partitions = 3", "--properties")]
    [InlineData("\"actorbroker.node.id\" = 3", "Remove the quotes")]
    [InlineData("actorbroker.first-users = [\"a:${env:SECRET}\"]", "is not resolved here")]
    public void Hocon_that_would_be_ignored_or_misread_stops_the_start(string text, string advice) =>
        Assert.Contains(advice, Assert.Throws<OptionsException>(() => files.Hocon(text)).Message);

    [Fact]
    public void Unused_split_brain_resolver_keys_get_a_warning()
    {
        files.Sources = new() { Sets = ["cluster.voters=1@127.0.0.1:9093"] };

        var loaded = files.Hocon("akka.cluster.split-brain-resolver { stable-after = 2s, active-strategy = keep-oldest }");

        Assert.Contains("split-brain-resolver.active-strategy: has no effect", Assert.Single(loaded.Warnings));
    }

    [Fact]
    public void A_key_without_the_prefix_may_be_a_variable()
    {
        var loaded = files.Hocon("node.id = 3\nspare = 1\nactorbroker.node = ${node}");

        Assert.Equal(3, loaded.Options.Node.Id.Value);
        Assert.Contains("spare: ignored", Assert.Single(loaded.Warnings));
    }

    [Fact]
    public void A_brokers_cluster_ports_follow_from_its_listener()
    {
        var cluster = files.Properties("process.roles=broker", "listeners=PLAINTEXT://b:9092", "controller.quorum.bootstrap.servers=c:9093")
            .Options.Cluster;

        Assert.Equal("b:9192 b:9292 c:9093", $"{cluster.Listener} {cluster.Links.Listener} {Assert.Single(cluster.Voters).Address}");
    }

    [Fact]
    public void The_report_on_a_wrong_file_is_short() =>
        Assert.InRange(files.Error([.. Enumerable.Range(0, 300).Select(i => $"ssl.{i}{new string('x', 2_000)}=1")]).Length, 1, 90_000);
}
