using ActorBroker.Configuration;
using ActorBroker.Metadata;
using ActorBroker.Model.Configs;
using ActorBroker.Protocol;
using ActorBroker.Server.Configs;

namespace ActorBroker.Tests.Requests;

/// <summary>How far a record's timestamp may be ahead, in new and in upgraded clusters.</summary>
public sealed class FutureTimestampTests
{
    private const string Limit = "message.timestamp.after.max.ms";
    private const string Difference = "message.timestamp.difference.max.ms";
    private const long None = long.MaxValue;

    [Fact]
    public async Task A_new_cluster_rejects_records_more_than_an_hour_ahead_also_after_a_restart()
    {
        var node = new RunningNode();
        await node.InitializeAsync();
        try
        {
            await node.Restart();
            using var client = await WireClient.Connect(node.Address);
            await client.CreateTopic("limited");
            await client.CreateTopic("open", 1, (Limit, $"{None}"));

            Assert.Equal(ErrorCode.InvalidTimestamp, await Produce("limited", TimeSpan.FromHours(2)));
            Assert.Equal(ErrorCode.None, await Produce("limited", TimeSpan.FromMinutes(59)));
            Assert.Equal(ErrorCode.None, await Produce("open", TimeSpan.FromDays(400)));

            async Task<ErrorCode> Produce(string topic, TimeSpan ahead)
            {
                var batch = TestBatch.Build([new byte[4]], -1, -1, -1, (DateTimeOffset.UtcNow + ahead).ToUnixTimeMilliseconds());
                return (await client.Produce(topic, batch)).ErrorCode;
            }
        }
        finally
        {
            await node.DisposeAsync();
        }
    }

    [Theory]
    [InlineData(true, "", 0, 3_600_000, ConfigSource.Default)]
    [InlineData(false, "", 0, None, ConfigSource.Default)]
    [InlineData(true, "file", None, None, ConfigSource.StaticBroker)]
    [InlineData(false, "file", 3_600_000, 3_600_000, ConfigSource.StaticBroker)]
    [InlineData(true, "brokers", None, None, ConfigSource.DynamicDefaultBroker)]
    [InlineData(false, "brokers", 3_600_000, 3_600_000, ConfigSource.DynamicDefaultBroker)]
    [InlineData(true, "topic", 5, 5, ConfigSource.DynamicTopic)]
    public void The_limit_that_applies_is_the_one_that_is_described(bool isNew, string place, long set, long expected, ConfigSource source)
    {
        var image = place switch
        {
            "brokers" => Cluster(isNew).Apply(new ConfigChanged(ConfigResource.AllBrokers, $"log.{Limit}", $"{set}")),
            "topic" => Cluster(isNew).Apply(new ConfigChanged(ConfigResource.Topic("t"), Limit, $"{set}")),
            _ => Cluster(isNew),
        };
        var live = Live(image, place == "file" ? [$"log.{Limit}={set}"] : []);
        var view = new ConfigView(live);

        Assert.Equal(expected, ConfigView.TypedTopic(live, image, "t").MessageTimestampAfterMaxMs);
        var described = view.OfTopic(image, image.ConfigOf(ConfigResource.Topic("t"))).Single(static config => config.Name == Limit);
        Assert.Equal(($"{expected}", source), (described.Value, described.Source));
        if (place != "topic")
        {
            described = view.OfThisBroker(image).Single(static config => config.Name == $"log.{Limit}");
            Assert.Equal(($"{expected}", source), (described.Value, described.Source));
        }
    }

    [Fact]
    public void The_older_setting_takes_precedence_over_the_default()
    {
        var image = Cluster(isNew: true).Apply(new ConfigChanged(ConfigResource.Topic("t"), Difference, "86400000"));

        Assert.Equal(86_400_000, ConfigView.TypedTopic(Live(image, []), image, "t").MessageTimestampAfterMaxMs);
    }

    private static ClusterImage Cluster(bool isNew) =>
        ClusterImage.Empty.Apply(new ConfigChanged(ClusterDefaults.Resource, ClusterDefaults.TimestampAfterKey, isNew ? "3600000" : null));

    private static LiveOptions Live(ClusterImage image, string[] settings) =>
        new(OptionsLoader.Load(new SettingSources { Sets = settings }).Options, new ClusterState("cluster", image));
}
