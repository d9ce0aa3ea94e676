using ActorBroker.Records;
using ActorBroker.Storage.Compaction;

namespace ActorBroker.Storage.Tests;

public sealed partial class CompactionTests
{
    [Fact]
    public void A_record_above_a_lowered_limit_stops_compaction_until_the_limit_is_raised()
    {
        log.Append(Keyed(BatchProperties.Default with { Codec = CompressionCodec.Gzip }, log.NowMs, [("a", new string('x', 200))]));
        Append(("a", "2"));
        Roll();
        log.Log.UpdateConfig(Compact with { MaxDecompressedMessageBytes = 100 });
        var job = log.Log.TryBeginCompaction(new CompactionLimits(), log.NowMs)!;

        log.Log.AbandonCompaction(job, Assert.Throws<UncleanableLogException>(() => job.Run(CancellationToken.None)).Message);
        Assert.False(log.Log.WantsCompaction(log.NowMs, out _));

        log.Log.UpdateConfig(Compact);
        Run();
        Assert.Equal([(1, "a", "2")], Records());
    }

    [Fact]
    public void An_emptied_batch_at_the_high_watermark_stays_when_the_pass_ends_elsewhere()
    {
        using var map = new OffsetMap(1_024, 1);
        using var output = new PooledBytes();
        using var builder = new RecordBatchBuilder(BatchProperties.Default with { DeleteHorizon = 0 });
        builder.Append(log.NowMs, Bytes("a"), default);
        Assert.True(RecordBatchView.TryRead(builder.BuildArray(), out var batch, out _));
        var filter = new CompactionFilter(map, new(9), new(), new(new()), Compact, new(), log.NowMs) { HighWatermark = new(1) };

        filter.Write(batch, output);

        Assert.True(RecordBatchView.TryRead(output.Span, out var kept, out _));
        Assert.Equal((0, 1), (kept.RecordCount, kept.NextOffset));
    }
}
