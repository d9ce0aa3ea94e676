using ActorBroker.Storage.Files;

namespace ActorBroker.Migration.Tests;

/// <summary>What cannot be imported is refused with the reason, and nothing is changed.</summary>
public sealed class RefusalTests : IDisposable
{
    private const string MetadataLog = "__cluster_metadata-0/00000000000000000000.log";

    private readonly KafkaDirectory kafka = new();

    public void Dispose() => kafka.Dispose();

    [Fact]
    public void A_target_that_is_not_empty()
    {
        Directory.CreateDirectory(kafka.Target);
        File.WriteAllText(Path.Combine(kafka.Target, "mine"), "");

        Assert.Contains("is not empty: it contains mine", kafka.Refusal(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_directory_whose_commit_log_was_not_replayed()
    {
        File.WriteAllText(kafka.Of(".actorbroker_commit_0"), "");

        Assert.Contains("has a commit log", kafka.Refusal(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_directory_in_use()
    {
        using var running = RealFileSystem.Instance.TryLock(kafka.Of(".lock"));

        Assert.Contains("is in use: stop its node first", Assert.Throws<MigrationException>(() => kafka.Import()).Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(kafka.Target));
    }

    [Fact]
    public void A_directory_without_a_metadata_log_as_Kafka_with_ZooKeeper_has_it()
    {
        Directory.Delete(kafka.Of("__cluster_metadata-0"), recursive: true);
        File.WriteAllText(kafka.Of("meta.properties"), "version=0\nbroker.id=1\ncluster.id=JgxuGe9URy-E-ceaL04lEw\n");

        Assert.Contains("A ZooKeeper-based cluster has no metadata log", kafka.Refusal(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_directory_that_is_none_of_a_broker()
    {
        File.Delete(kafka.Of("meta.properties"));

        Assert.Contains("has no meta.properties", kafka.Refusal(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_was_killed_unless_its_logs_are_to_be_recovered()
    {
        File.Delete(kafka.Of(".kafka_cleanshutdown"));

        Assert.Contains("was not shut down cleanly", kafka.Refusal(), StringComparison.Ordinal);
        Assert.Equal(7, kafka.Import(kafka.Request with { TakesUnclosed = true }).Partitions);
    }

    [Theory]
    [InlineData(-3, "no complete batch was found")]
    [InlineData(7, "no complete batch was found")]
    public void A_log_that_does_not_end_with_a_whole_batch(int bytes, string reason)
    {
        Resize(kafka.Of("orders-0/00000000000000000030.log"), bytes);

        Assert.Contains(reason, kafka.Refusal(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_log_that_lacks_its_last_batches()
    {
        File.WriteAllBytes(kafka.Of("orders-0/00000000000000000030.log"), []);
        File.WriteAllBytes(kafka.Of("orders-0/00000000000000000030.index"), []);
        File.Delete(kafka.Of("orders-0/00000000000000000030.log"));

        Assert.Contains("but the log was closed at 40", kafka.Refusal(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_replica_that_is_in_none_of_the_directories()
    {
        Directory.Delete(kafka.Of("orders-1"), recursive: true);

        Assert.Contains("including orders-1: specify all directories of the node", kafka.Refusal(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_metadata_log_that_is_torn()
    {
        Resize(kafka.Of(MetadataLog), -5);

        Assert.Contains("cannot be used: the metadata journal ends in the middle of a batch", kafka.Refusal(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_metadata_log_with_a_flipped_bit()
    {
        var bytes = File.ReadAllBytes(kafka.Of(MetadataLog));
        bytes[^9] ^= 1;
        File.WriteAllBytes(kafka.Of(MetadataLog), bytes);

        Assert.Contains("is damaged", kafka.Refusal(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_disk_without_room() =>
        Assert.Contains("not enough free space", kafka.Refusal(files: new Disk { Available = 1000 }), StringComparison.Ordinal);

    [Fact]
    public void A_disk_that_is_full_before_all_is_copied() =>
        Assert.Contains("no space left", kafka.Refusal(files: new Disk { Room = 10 }), StringComparison.Ordinal);

    [Fact]
    public void A_directory_of_ours()
    {
        File.WriteAllText(kafka.Of(".actorbroker_boot"), "x");

        Assert.Contains("is already an ActorBroker directory", kafka.Refusal(), StringComparison.Ordinal);
    }

    private static void Resize(string path, int bytes)
    {
        using var file = File.Open(path, FileMode.Open);
        file.SetLength(file.Length + bytes);
    }

    private sealed class Disk : RealDisk
    {
        public long Available { get; init; } = long.MaxValue;

        /// <summary>How many files there is room for.</summary>
        public int Room { get; set; } = int.MaxValue;

        public override long AvailableBytes(string path) => Available;

        public override IFile Open(string path, FileOpenMode mode) =>
            mode != FileOpenMode.CreateEmpty || Room-- > 0 ? base.Open(path, mode) : throw new DiskFullException(path);
    }
}
