using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Tests.Cli;
using ActorBroker.Tests.Hosting;

namespace ActorBroker.Tests.Requests;

public sealed class ConfigValueTests(RunningNode node) : IClassFixture<RunningNode>
{
    [Theory]
    [InlineData(ConfigResourceType.Topic, "long", "follower.replication.throttled.replicas", "1:")]
    [InlineData(ConfigResourceType.Broker, "1", "metric.reporters", "é")]
    [InlineData(ConfigResourceType.Broker, "", "metric.reporters", "r.")]
    [InlineData(ConfigResourceType.ClientMetrics, "long", "metrics", "m.")]
    public async Task Appending_stops_at_the_longest_string_of_the_protocol(ConfigResourceType type, string name, string key, string prefix)
    {
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = node.Address });
        await admin.CreateTopicsAsync([new NewTopic("long", Partitions: 1, ReplicationFactor: 1)]);

        Assert.Equal(ErrorCode.None, await Append(10_000));
        Assert.Equal(ErrorCode.InvalidConfig, await Append(20_000));

        async Task<ErrorCode> Append(int first)
        {
            var change = new ConfigChange(
                key, ConfigOperation.Append, string.Join(',', Enumerable.Range(first, 2_100).Select(i => prefix + i)));
            var changes = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>> { [new ConfigResource(type, name)] = [change] };
            return (await admin.AlterConfigsAsync(changes)).Single().Error;
        }
    }

    [Fact]
    public async Task A_setting_without_effect_is_stored_with_a_warning()
    {
        await using var logged = new LoggedNode();
        logged.Start();
        await logged.AwaitAnswer();

        Assert.Contains("no effect", (await Run("configs --alter --broker 1 --add-config num.io.threads=9,sasl.jaas.config=hush")).Error);
        Assert.Contains("no tiered storage", (await Run("topics --create --topic cold --config remote.storage.enable=true")).Error);

        await logged.Says("Broker 1", "num.io.threads", "no effect");
        await logged.Says("Topic cold", "no tiered storage");
        var described = (await Run("configs --describe --broker 1 --lines")).Out;
        Assert.Contains("num.io.threads=9 ", described);
        Assert.DoesNotContain("hush", described);

        Task<CommandRun> Run(string line) => CommandRun.Of($"{line} --bootstrap-server {logged.Address}".Split(' '));
    }
}
