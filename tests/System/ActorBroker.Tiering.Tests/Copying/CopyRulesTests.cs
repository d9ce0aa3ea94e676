using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Storage.Epochs;
using ActorBroker.Tiering.Copying;

namespace ActorBroker.Tiering.Tests.Copying;

/// <summary>Each record has one byte, and a segment's timestamp is its end offset.</summary>
public sealed class CopyRulesTests
{
    private const long NowMs = 100;

    private static readonly TopicConfig Tiered = TopicConfig.Default with { RemoteStorageEnable = true, RetentionMs = -1 };

    /// <summary>Remote: 0-10 and 5-20. Local: 15-30, 30-40 and the active segment up to 45.</summary>
    private static readonly LeaderLog Log = new(default, new(2), Tiered, RemoteLog.Empty.With(Copy(0, 10)).With(Copy(5, 20, overlap: 5)))
    {
        StartOffset = new(0),
        LastStableOffset = new(45),
        HighWatermark = new(45),
        EndOffset = new(45),
        Epochs = LeaderEpochCache.Empty.With(new(1), new(0)),
        Uncopied = [new(new(15), new(30), 15, 10, 30), new(new(30), new(40), 10, 10, 40)],
        ActiveBytes = 5,
    };

    // KAFKA-20732, KAFKA-16890
    [Theory]
    [InlineData(36, -1, null)]
    [InlineData(35, -1, 10L)]
    [InlineData(25, -1, 20L)]
    [InlineData(15, -1, 30L)]
    [InlineData(-1, 90, null)]
    [InlineData(-1, 79, 20L)]
    [InlineData(-1, 0, 40L)]
    public void Retention_spans_both_tiers_and_counts_each_offset_once(long bytes, long ms, long? start) =>
        Assert.Equal(start, ExpiryOf(Log with { Config = Tiered with { RetentionBytes = bytes, RetentionMs = ms } }));

    // KAFKA-17062
    [Fact]
    public void Unfinished_uploads_do_not_count_towards_retention() => Assert.Null(ExpiryOf(Log with
    {
        Config = Tiered with { RetentionBytes = 36 },
        Remote = Log.Remote.With(Copy(15, 30) with { State = RemoteSegmentState.Deleting })
            .With(Copy(15, 30) with { State = RemoteSegmentState.Started }),
    }));

    [Fact]
    public void Retention_spares_uncommitted_records_mirrors_and_topics_without_a_cleanup_policy()
    {
        var expired = Log with { Config = Tiered with { RetentionMs = 0 } };

        Assert.Equal(30, ExpiryOf(expired with { HighWatermark = new(39) }));
        Assert.Null(ExpiryOf(expired with { IsMirror = true }));
        Assert.Null(ExpiryOf(expired with { Config = expired.Config with { CleanupPolicy = CleanupPolicy.None } }));
    }

    [Theory]
    [InlineData(0, -1, 45, 2)]
    [InlineData(0, -1, 39, 1)]
    [InlineData(70, -1, 45, 1)]
    [InlineData(71, -1, 45, 0)]
    [InlineData(71, 15, 45, 1)]
    [InlineData(71, 0, 45, 2)]
    [InlineData(-1, 16, 45, 0)]
    public void A_stable_segment_is_due_after_either_lag(long lagMs, long lagBytes, long lastStable, int due)
    {
        var config = Tiered with { RemoteCopyLagMs = lagMs, RemoteCopyLagBytes = lagBytes };

        Assert.Equal(due, CopyRules.DueSegments(Log with { Config = config, LastStableOffset = new(lastStable) }, NowMs).Count());
    }

    [Fact]
    public void Copies_of_another_history_are_truncated_before_the_next_upload()
    {
        var unclean = Log with { Epochs = Log.Epochs.With(new(2), new(17)) };

        Assert.Equal(new TruncateRemoteLog(Log.Fence, new(17)), CopyRules.NextCleanup(unclean, NowMs));
        Assert.Null(CopyRules.NextCopy(unclean, NowMs, Guid.NewGuid()));
    }

    // Simulation seed 3001740. The last copy was uploaded after DeleteRecords had moved the log start to 25.
    [Theory]
    [InlineData(20, 22, 45, 20)]
    [InlineData(15, 22, 45, 20)]
    [InlineData(20, 25, 45, 20)]
    [InlineData(20, 22, 24, 20)]
    [InlineData(20, 27, 45, 27)]
    public void A_truncated_copy_keeps_its_deleted_records_only_if_a_later_record_matches(
        long copyStart, long newEpochStart, long logEnd, long truncation)
    {
        var unclean = Log with
        {
            Remote = Log.Remote.With(Copy(copyStart, 30, overlap: 20 - copyStart) with { Epochs = [new(new(1), new(25))] }),
            Epochs = Log.Epochs.With(new(2), new(newEpochStart)),
            EndOffset = new(logEnd),
        };

        Assert.Equal(new TruncateRemoteLog(unclean.Fence, new(truncation)), CopyRules.NextCleanup(unclean, NowMs));
    }

    [Fact]
    public void A_lost_epoch_history_truncates_nothing() =>
        Assert.Null(CopyRules.NextCleanup(Log with { Epochs = LeaderEpochCache.Empty }, NowMs));

    private static long? ExpiryOf(LeaderLog log) => ((ExpireRemoteLog?)CopyRules.NextCleanup(log, NowMs))?.LogStartOffset.Value;

    private static RemoteSegment Copy(long first, long end, long overlap = 0) =>
        new(Guid.NewGuid(), new(first), new(end), end - first, end, new(2), [new(new(1), new(first))])
        {
            State = RemoteSegmentState.Finished,
            OverlapBytes = overlap,
        };
}
