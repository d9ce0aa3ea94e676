using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

public sealed class ReadCheckTests
{
    private readonly LogFixture log = new();

    [Theory]
    [InlineData(60, 16_000, 62, 25_000)]
    [InlineData(1000, 900, 25, 1_000_000)]
    public void A_check_skips_large_batches_and_reads_small_ones_together(int batches, int valueSize, int maxReads, int maxBytes)
    {
        log.Append(batches, valueSize: valueSize);
        var reads = log.Disk.Reads;
        var bytes = log.Disk.BytesRead;

        Assert.Equal(log.View.SizeInBytes, CheckedLength(log.View));

        Assert.InRange(log.Disk.Reads - reads, 1, maxReads);
        Assert.InRange(log.Disk.BytesRead - bytes, 1, maxBytes);
    }

    [Fact]
    public void Each_header_is_checked_among_batches_of_mixed_sizes()
    {
        var random = new Random(1);
        List<long> positions = [];
        for (var i = 0; i < 200; i++)
        {
            positions.Add(log.View.SizeInBytes);
            log.Append(1, valueSize: random.Next(1 << random.Next(16)));
        }

        var path = log.View.Content.Segments[0].Log.Path;
        foreach (var position in positions)
        {
            log.Disk.FlipBit(path, position + 4, 0);
            Assert.Equal(position, CheckedLength(log.View));
            log.Disk.FlipBit(path, position + 4, 0);
        }
    }

    [Fact]
    public void Large_reads_request_read_ahead_once_for_each_open_file()
    {
        log.Append(1, valueSize: 16_000);
        CheckedLength(log.View);
        Assert.Equal(0, log.Disk.SequentialAdvices);

        log.Append(30, valueSize: 16_000);
        CheckedLength(log.View);
        CheckedLength(log.View);
        Assert.Equal(1, log.Disk.SequentialAdvices);

        log.State.Handles.CloseIdle();
        CheckedLength(log.View);
        Assert.Equal(2, log.Disk.SequentialAdvices);
    }

    [Fact]
    public void A_deferred_checksum_failure_is_found_again_by_a_read_that_is_not_sampled()
    {
        var root = Scratch.Create("actorbroker-checks-");
        using (var logs = LogManager.Open(new LogManagerOptions { Directories = [root.FullName], NodeId = new NodeId(1) }))
        {
            var stored = logs.GetOrCreate(LogFixture.Partition, LogFixture.Id, LogConfig.Default);
            var batch = Batches.Plain(1, 16_000);
            stored.Append(batch, LogFixture.Epoch, 0);
            stored.Append(batch, LogFixture.Epoch, 0);
            stored.View.Content.Segments[0].Log.Write("damage"u8, batch.Length + 1000);
            var checks = new DeferredReadChecks();

            CheckedLength(stored.View, ChecksumCheck.Always, checks);

            Assert.False(checks.TryComplete());
            Assert.Equal(batch.Length, CheckedLength(stored.View, ChecksumCheck.Never, checks));
        }

        root.Delete(recursive: true);
    }

    private static long CheckedLength(LogView view, ChecksumCheck checksums = ChecksumCheck.Never, DeferredReadChecks? checks = null)
    {
        var slice = view.ReadChecked(Offset.Zero, int.MaxValue, view.LogEndOffset, atLeastOneBatch: true, checksums, checks).Slice;
        slice.Release();
        return slice.Length;
    }
}
