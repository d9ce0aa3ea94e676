using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Storage.Compaction;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Recovery;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

/// <summary>A log knows its producers until they are silent for long enough, whatever becomes of their records.</summary>
public sealed class ProducerSurvivalTests
{
    private const long Producer = 7;

    [Theory]
    [InlineData("no restart")]
    [InlineData("clean")]
    [InlineData("crash")]
    [InlineData("power")]
    public void Segments_are_deleted(string restart)
    {
        var log = new LogFixture(LogConfig.Default with { RetentionMs = 1000, FileDeleteDelayMs = 0 });
        log.Append(Batches.Of(Producer, 3, 0, records: 2));
        log.Append(Batches.Of(Producer, 3, 2));
        log.Log.SetHighWatermark(log.View.LogEndOffset);
        log.Log.ApplyRetention(nowMs: 3000);
        Assert.Equal(0, log.View.SizeInBytes);

        Restart(log, restart);

        AssertIsKnown(log.Log, next: 3);
    }

    [Theory]
    [InlineData("no restart")]
    [InlineData("clean")]
    [InlineData("crash")]
    public void Records_are_deleted_by_request(string restart)
    {
        var log = new LogFixture(LogConfig.Default with { FileDeleteDelayMs = 0 });
        log.Append(Batches.Of(Producer, 3, 0, records: 3));
        log.Append(Batches.Plain());
        log.Log.SetHighWatermark(log.View.LogEndOffset);
        log.Log.Roll();
        log.Log.SetLogStartOffset(new Offset(4));
        log.Log.ApplyRetention(log.NowMs);

        Restart(log, restart);

        AssertIsKnown(log.Log, next: 3);
    }

    [Theory]
    [InlineData("no restart")]
    [InlineData("crash")]
    [InlineData("crash without snapshots")]
    public void Newer_records_of_others_replace_all_that_it_wrote(string restart)
    {
        var log = new LogFixture(LogConfig.Default with { CleanupPolicy = CleanupPolicy.Compact, FileDeleteDelayMs = 0 });
        log.Append(Batches.KeyedOf(Producer, 3, 0, "a", "b", "c"));
        log.Append(Batches.Keyed(1000, ("a", "2"), ("b", "2"), ("c", "2")));
        log.Log.SetHighWatermark(log.View.LogEndOffset);
        log.Log.Roll();
        var job = log.Log.TryBeginCompaction(new CompactionLimits(), log.NowMs)!;
        job.Run(default);
        Assert.Equal(3, log.Log.CompleteCompaction(job)!.Value.RecordsDropped);

        if (restart == "crash without snapshots")
        {
            foreach (var path in log.Disk.Paths.Where(path => path.EndsWith(".snapshot", StringComparison.Ordinal)).ToList())
            {
                log.Disk.DeleteFile(path);
            }
        }

        Restart(log, restart);

        AssertIsKnown(log.Log, next: 3);
    }

    [Fact]
    public void The_end_of_the_log_is_cut_behind_it()
    {
        var log = new LogFixture();
        log.Append(Batches.Of(Producer, 3, 0, records: 3));
        log.Log.Roll();
        log.Append(Batches.Of(Producer, 3, 3));
        log.Append(Batches.Of(Producer, 4, 0));

        log.Log.TruncateTo(new Offset(3));

        AssertIsKnown(log.Log, next: 3);
    }

    [Fact]
    public void Its_records_were_deleted_before_the_end_of_the_log_is_cut()
    {
        var log = new LogFixture(LogConfig.Default with { FileDeleteDelayMs = 0 });
        log.Append(Batches.Of(Producer, 3, 0, records: 3));
        log.Log.SetHighWatermark(log.View.LogEndOffset);
        log.Log.Roll();
        log.Log.SetLogStartOffset(new Offset(3));
        log.Append(Batches.Plain());
        log.Append(Batches.Plain());
        log.Log.ApplyRetention(log.NowMs);

        log.Log.TruncateTo(new Offset(4));

        AssertIsKnown(log.Log, next: 3);
    }

    internal static void AssertIsKnown(PartitionLog log, int next)
    {
        Assert.Equal(AppendStatus.InvalidProducerEpoch, log.Append(Batches.Of(Producer, 2, next), LogFixture.Epoch, 0).Status);
        Assert.Equal(AppendStatus.OutOfOrderSequence, log.Append(Batches.Of(Producer, 3, next + 1), LogFixture.Epoch, 0).Status);
        Assert.Equal(AppendStatus.Appended, log.Append(Batches.Of(Producer, 3, next), LogFixture.Epoch, 0).Status);
    }

    private static void Restart(LogFixture log, string how)
    {
        if (how == "clean")
        {
            log.CloseAndReopen();
        }
        else if (how != "no restart")
        {
            log.Reopen(new OpenState(false, log.Log.RecoveryPoint, log.View.LogStartOffset, log.View.HighWatermark, LostPower: how == "power"));
        }
    }
}
