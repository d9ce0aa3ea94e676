using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Security;
using ActorBroker.Storage;
using ActorBroker.Storage.Files;

namespace ActorBroker.Migration.Tests;

public sealed class ImportTests : IDisposable
{
    private readonly KafkaDirectory kafka = new();

    public void Dispose() => kafka.Dispose();

    [Fact]
    public void All_logs_are_there_as_they_were_closed()
    {
        kafka.Import();

        using var logs = LogManager.Open(new LogManagerOptions { Directories = [kafka.Target], NodeId = new NodeId(1) });
        Assert.Equal("JgxuGe9URy-E-ceaL04lEw", logs.ClusterId);
        Assert.Equal(
            ["__consumer_offsets-0 0", "__consumer_offsets-1 16", "__share_group_state-0 3", "__transaction_state-0 10", "latest-0 40", "orders-0 40", "orders-1 18"],
            logs.Logs.Where(static log => log.Partition.Topic != TopicName.ClusterMetadata).Select(static log => $"{log.Partition} {log.View.HighWatermark}").Order(StringComparer.Ordinal));
    }

    [Fact]
    public void The_metadata_is_there_from_the_snapshot_and_from_the_records_after_it()
    {
        kafka.Import();

        var image = StoredMetadata.TryRead(RealFileSystem.Instance, kafka.Target)!.Image;
        var orders = image.FindTopic("orders")!;
        Assert.Equal(2, orders.Partitions.Count);
        Assert.Null(image.FindTopic("gone"));
        Assert.Equal("100", image.ConfigOf(ConfigResource.Topic("orders"))["segment.ms"]);
        Assert.Equal("earliest", image.ConfigOf(ConfigResource.Group("queue"))["share.auto.offset.reset"]);
        Assert.Equal("2", image.ConfigOf(ConfigResource.AllBrokers)["log.cleaner.threads"]);
        Assert.Equal(1_000_000, image.QuotasOf(new QuotaEntity("alice", null))["producer_byte_rate"]);
        Assert.Equal("User:alice", Assert.Single(image.Acls.ById.Values).Principal);
        Assert.Contains(("alice", ScramMechanism.Sha512), image.Credentials.Keys);
        Assert.True(image.NextProducerId >= 1000);
    }

    [Fact]
    public void What_is_written_to_no_more_is_one_file_for_both_and_the_rest_is_copied()
    {
        var report = kafka.Import();

        Assert.True(report.LinkedBytes > 0);
        Assert.True(IsShared("orders-0/00000000000000000020.log"));
        Assert.False(IsShared("orders-0/00000000000000000030.log"));
        Assert.False(IsShared("orders-0/00000000000000000020.index"));
    }

    [Fact]
    public void Nothing_is_shared_where_that_is_wanted()
    {
        var report = kafka.Import(kafka.Request with { CopiesAll = true });

        Assert.Equal(0, report.LinkedBytes);
        Assert.False(IsShared("orders-0/00000000000000000020.log"));
    }

    [Fact]
    public void Kafkas_directory_stays_as_it_was()
    {
        var before = KafkaDirectory.Content(kafka.Source);

        kafka.Import();

        Assert.Equal(before, KafkaDirectory.Content(kafka.Source));
    }

    [Fact]
    public void A_dry_run_says_the_same_and_makes_nothing()
    {
        var dry = kafka.Import(kafka.Request with { IsDryRun = true });
        Assert.False(Directory.Exists(kafka.Target));

        var report = kafka.Import();

        Assert.Equal(dry with { Notes = [] }, report with { Notes = [] });
        Assert.Equal((1, 5, 7, 1, 1, 1), (report.NodeId, report.Topics, report.Partitions, report.Users, report.Acls, report.Quotas));
    }

    [Fact]
    public void A_directory_that_an_earlier_import_left_unfinished_is_used()
    {
        Directory.CreateDirectory(Path.Combine(kafka.Target, ".unfinished", "orders-0"));

        kafka.Import();

        Assert.False(Directory.Exists(Path.Combine(kafka.Target, ".unfinished")));
        Assert.True(File.Exists(Path.Combine(kafka.Target, "meta.properties")));
    }

    /// <summary>Whether a change here is seen there.</summary>
    private bool IsShared(string name)
    {
        var moment = new DateTime(2001, 2, 3, 0, 0, 0, DateTimeKind.Utc);
        File.SetLastWriteTimeUtc(kafka.Of(name), moment);
        return File.GetLastWriteTimeUtc(Path.Combine(kafka.Target, name)) == moment;
    }
}
