using ActorBroker.Model.Options;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Start;

namespace ActorBroker.Tests.Requests;

/// <summary>What settings of a broker do that are changed while it runs.</summary>
public sealed class LiveSettingsTests : IAsyncLifetime, IDisposable
{
    private readonly StringWriter output = new();
    private readonly TextWriter synchronized;
    private readonly ConsoleLog log;
    private readonly RunningNode node;

    public LiveSettingsTests()
    {
        synchronized = TextWriter.Synchronized(output); // locks itself
        log = new ConsoleLog(synchronized, LogSeverity.Info, LogFormat.Plain);
        node = new RunningNode { Log = log, Settings = ["log.cleaner.backoff.ms=3600000", "producer.id.expiration.check.interval.ms=50"] };
    }

    public Task InitializeAsync() => node.InitializeAsync();

    public Task DisposeAsync() => node.DisposeAsync();

    public void Dispose()
    {
        log.Dispose();
        synchronized.Dispose();
        output.Dispose();
    }

    [Fact]
    public async Task Logs_roll_and_are_compacted_by_settings_that_were_made_after_they_began()
    {
        using var client = await WireClient.Connect(node.Address);
        await client.CreateTopic("keys");
        await client.AlterBroker("", ("log.segment.bytes", "200"), ("log.cleanup.policy", "compact"), ("log.cleaner.min.cleanable.ratio", "0.01"));
        var log = Path.Combine(node.DataDirectory, "keys-0");

        // Each of these segments has one batch of the same key. The cleaner was to rest for an hour.
        await Eventually.Holds(async () =>
        {
            Assert.Equal(ErrorCode.None, (await client.Produce("keys", WireClient.Batch(new string('x', 80)))).ErrorCode);
            return Directory.GetFiles(log, "*.log").Length > 5;
        });
        var before = Bytes();
        await client.AlterBroker("1", ("log.cleaner.backoff.ms", "10"));

        await Eventually.Holds(() => Bytes() < before / 2, "all but the last of them are empty");

        // The cleaner may take a file away between the list and the look at it.
        long Bytes() => Directory.GetFiles(log, "*.log").Select(file => new FileInfo(file)).Sum(file => file.Exists ? file.Length : 0);
    }

    [Fact]
    public async Task A_logger_says_as_much_as_is_set_now()
    {
        using var client = await WireClient.Connect(node.Address);
        using (await WireClient.Connect(node.Address))
        {
            Assert.Contains("root INFO, ActorBroker INFO", await Levels());
            await Level("ActorBroker.Network", "DEBUG");
            using var loud = await WireClient.Connect(node.Address);
            await loud.CreateTopic("loud");
        }

        await Eventually.Holds(() => Said().Contains("debug Network: ", StringComparison.Ordinal));
        Assert.Contains("ActorBroker.Network DEBUG", await Levels());
        await Level("ActorBroker.Network", null);
        Assert.DoesNotContain("DEBUG", await Levels());

        async Task Level(string logger, string? level) => Assert.Equal(ErrorCode.None, (await client.Call<IncrementalAlterConfigsResponse>(
            new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 8, ResourceName = "1", Configs = [new() { Name = logger, ConfigOperation = (sbyte)(level is null ? 1 : 0), Value = level }] }] }, 1)).Responses[0].ErrorCode);

        async Task<string> Levels() => string.Join(", ", (await client.Call<DescribeConfigsResponse>(
            new DescribeConfigsRequest { Resources = [new() { ResourceType = 8, ResourceName = "1", ConfigurationKeys = null }] }, 4)).Results[0].Configs.Select(config => $"{config.Name} {config.Value}"));
    }

    [Fact]
    public void A_level_that_cannot_be_is_refused()
    {
        using var connection = new WireConnection(node.EndPoint, (int)Eventually.Deadline.TotalMilliseconds);

        Refuses("1", "no.such.logger", 0, "INFO", ErrorCode.InvalidConfig, "Logger no.such.logger does not exist!");
        Refuses("1", "ActorBroker", 0, "LOUD", ErrorCode.InvalidConfig, "Valid log levels are DEBUG, ERROR, FATAL, INFO, TRACE, WARN");
        Refuses("1", "ActorBroker", 2, "INFO", ErrorCode.InvalidRequest, "APPEND operation is not allowed");
        Refuses("1", "root", 1, null, ErrorCode.InvalidRequest, "root logger");
        Refuses("2", "root", 0, "INFO", ErrorCode.InvalidRequest, "Unexpected broker id, expected 1, but received 2");

        void Refuses(string broker, string logger, sbyte operation, string? value, ErrorCode error, string message)
        {
            var answer = connection.Call<IncrementalAlterConfigsResponse>(
                new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 8, ResourceName = broker, Configs = [new() { Name = logger, ConfigOperation = operation, Value = value }] }] }, 1).Responses[0];
            Assert.Equal(error, answer.ErrorCode);
            Assert.Contains(message, answer.ErrorMessage);
        }
    }

    [Fact]
    public async Task Producers_are_forgotten_after_the_time_that_is_set_now()
    {
        using var client = await WireClient.Connect(node.Address);
        await client.CreateTopic("produced");
        var batch = TestBatch.Build([[1]], 77, 0, 0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        Assert.Equal(ErrorCode.None, (await client.Produce("produced", batch)).ErrorCode);
        Assert.Equal(77, Assert.Single(await Producers()).ProducerId);

        await client.AlterBroker("1", ("producer.id.expiration.ms", "1"));

        await Eventually.Holds(async () => (await Producers()).Count == 0);

        async Task<List<DescribeProducersResponse.ProducerState>> Producers() => (await client.Call<DescribeProducersResponse>(
            new DescribeProducersRequest { Topics = [new() { Name = "produced", PartitionIndexes = [0] }] }, 0)).Topics[0].Partitions[0].ActiveProducers;
    }

    [Fact]
    public async Task Two_operators_at_once_get_one_value_and_a_restart_keeps_it()
    {
        using var first = await WireClient.Connect(node.Address);
        using var second = await WireClient.Connect(node.Address);

        await Task.WhenAll(first.AlterBroker("1", ("message.max.bytes", "100"), ("log.retention.ms", "100")), second.AlterBroker("1", ("message.max.bytes", "200"), ("log.retention.ms", "200")));
        var before = await Values(first);
        await node.Restart();
        using var later = await WireClient.Connect(node.Address);

        Assert.Equal(before["message.max.bytes"], before["log.retention.ms"]);
        Assert.Equal(before, await Values(later));
        await later.CreateTopic("small");
        Assert.Equal(ErrorCode.MessageTooLarge, (await later.Produce("small", WireClient.Batch(new string('x', 500)))).ErrorCode);

        static async Task<Dictionary<string, string?>> Values(WireClient client) => (await client.Call<DescribeConfigsResponse>(
            new DescribeConfigsRequest { Resources = [new() { ResourceType = 4, ResourceName = "1", ConfigurationKeys = ["message.max.bytes", "log.retention.ms"] }] }, 4)).Results[0].Configs
            .ToDictionary(config => config.Name, config => config.Value);
    }

    private string Said()
    {
        lock (synchronized)
        {
            return output.ToString();
        }
    }
}
