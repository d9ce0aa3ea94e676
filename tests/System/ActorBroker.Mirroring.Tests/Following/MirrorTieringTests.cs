using ActorBroker.Mirroring.Following;

namespace ActorBroker.Mirroring.Tests.Following;

public sealed class MirrorTieringTests
{
    [Theory]
    [InlineData("-1", "", "remote.storage.enable=true local.retention.ms=1000")]
    [InlineData("-1", "remote.storage.enable=false", "")]
    [InlineData("-1", "local.retention.ms=5", "remote.storage.enable=true")]
    [InlineData("2000", "remote.storage.enable=true local.retention.ms=3000", "local.retention.ms=-2")]
    public void The_local_operator_decides_within_the_total_retention(string retentionMs, string local, string expected)
    {
        SourceSetting[] source =
            [new("remote.storage.enable", "true", false), new("local.retention.ms", "1000", false), new("retention.ms", retentionMs, true)];
        var settings = local.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static pair => pair.Split('='))
            .ToDictionary(static pair => pair[0], static pair => pair[1]);

        var changes = MirrorTiering.Changes(source, settings, canTier: true);

        Assert.Equal(expected, string.Join(' ', changes.Select(static change => $"{change.Name}={change.Value}")));
    }

    [Fact]
    public async Task The_mirror_of_a_tiered_topic_is_tiered()
    {
        var store = Directory.CreateTempSubdirectory("mirror-store-");
        try
        {
            await using var clusters = await StartAsync(target => target.Config("tiering.store", store.FullName));

            var settings = clusters.Image.ConfigOf(Metadata.ConfigResource.Topic("history"));
            Assert.Equal(("true", "1000"), (settings["remote.storage.enable"], settings["local.retention.ms"]));
        }
        finally
        {
            store.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task A_cluster_without_a_store_warns()
    {
        await using var clusters = await StartAsync(null);

        await clusters.WarnsAsync("history is tiered, but its mirror keeps all records on local disks");
    }

    private static async Task<LinkedClusters> StartAsync(Action<Testing.TestKafkaOptions>? target)
    {
        var clusters = await LinkedClusters.StartAsync(
            static source => source.Topic("history", 1, 1, ("remote.storage.enable", "true"), ("local.retention.ms", "1000")), target);
        await clusters.LinkAsync();
        await clusters.HasMirrorAsync("history");
        return clusters;
    }
}
