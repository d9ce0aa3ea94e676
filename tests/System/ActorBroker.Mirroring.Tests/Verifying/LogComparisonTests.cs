using ActorBroker.Client;
using ActorBroker.Mirroring.Verifying;
using ActorBroker.Records;

namespace ActorBroker.Mirroring.Tests.Verifying;

public sealed class LogComparisonTests
{
    private static readonly byte[][] Whole = [Batch(0, "abc"), Batch(3, "def"), Batch(6, "ghi")];

    [Fact]
    public async Task Only_the_leader_epoch_may_differ()
    {
        for (var position = RecordBatch.LeaderEpochAt; position < Whole[1].Length; position++)
        {
            byte[] changed = [.. Whole[1]];
            changed[position] ^= 1;
            foreach (var compacts in (bool[])[false, true])
            {
                var result = await CompareAsync(Whole, [Whole[0], changed, Whole[2]], compacts);
                Assert.Equal(position < RecordBatch.MagicAt ? null : 3, result.DifferenceOffset);
            }
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_missing_batch_is_a_difference_unless_the_topic_is_compacted(int index)
    {
        byte[][] fewer = [.. Whole.Where((_, at) => at != index)];
        AssertDiffers(await CompareAsync(Whole, fewer), 3 * index, "missing from the mirror");
        AssertDiffers(await CompareAsync(fewer, Whole), 3 * index, "missing from the source");
        Assert.Equal(new(0, 9, 9, 3, 2 * Whole[0].Length, 1, null, null), await CompareAsync(fewer, Whole, compacts: true));
    }

    [Fact]
    public async Task Compacted_batches_are_compared_record_by_record()
    {
        byte[][] source = [Batch(0, "-bc", CompressionCodec.Gzip), Batch(3, "---"), Batch(6, "-hi")];
        Assert.Equal(new(0, 9, 9, 3, 0, 3, null, null), await CompareAsync(source, [Batch(0, "a-c"), Whole[1], Whole[2]], compacts: true));
        AssertDiffers(await CompareAsync(source, [Batch(6, "g-X")], compacts: true), 8, "different keys, values");
        AssertDiffers(await CompareAsync(source, [Batch(6, "gh")], compacts: true), 6, "offsets 6 to 8");
        AssertDiffers(await CompareAsync(source, Whole), 0, "different contents");
    }

    [Fact]
    public async Task The_comparison_starts_at_the_higher_log_start_even_inside_a_batch()
    {
        var result = await new LogComparison(Log(Whole[1..], start: 4), Log(Whole, start: 1), false).RunAsync(0, 9, 9, () => false);
        Assert.Equal(new(4, 9, 9, 2, 2 * Whole[0].Length, 0, null, null), result);
    }

    [Fact]
    public async Task Records_after_the_end_are_ignored()
    {
        var result = await new LogComparison(Log([Whole[0], Batch(6, "XYZ")]), Log([Whole[0]]), false).RunAsync(0, 6, 9, () => false);
        Assert.Equal((6, 1, null), (result.NextOffset, result.Batches, result.Difference));
    }

    [Fact]
    public async Task A_shorter_source_is_a_difference_even_with_compaction() =>
        AssertDiffers(await new LogComparison(Log(Whole[..2]), Log(Whole), true).RunAsync(0, 9, 6, () => false), 6, "source ends at");

    [Fact]
    public async Task A_call_that_runs_out_of_time_still_advances()
    {
        var result = await new LogComparison(Log(Whole), Log(Whole), false).RunAsync(3, 9, 9, () => true);
        Assert.Equal((6, 1, null), (result.NextOffset, result.Batches, result.Difference));
    }

    private static void AssertDiffers(MirrorVerification result, long offset, string text)
    {
        Assert.Equal(offset, result.DifferenceOffset);
        Assert.Contains(text, result.Difference);
    }

    private static Task<MirrorVerification> CompareAsync(byte[][] source, byte[][] mirror, bool compacts = false) =>
        new LogComparison(Log(source), Log(mirror), compacts).RunAsync(0, 9, 9, () => false);

    /// <summary>Each read returns one batch and a part of the next, as Kafka does at the size limit.</summary>
    private static Func<long, Task<VerifiedChunk>> Log(byte[][] batches, long start = 0) => offset =>
    {
        var rest = batches.SkipWhile(batch => BatchEntry.TryRead(batch, out var entry, out _) && entry.LastOffset < offset).ToList();
        byte[] bytes = offset < start || rest is [] ? [] : [.. rest.SelectMany(batch => batch).Take(rest[0].Length + 30)];
        return Task.FromResult(new VerifiedChunk(start, bytes));
    };

    /// <summary>Builds a batch with one record per letter. A dash is a record that compaction removed.</summary>
    private static byte[] Batch(long offset, string values, CompressionCodec codec = CompressionCodec.None)
    {
        using var whole = new RecordBatchBuilder(new() { BaseOffset = offset });
        foreach (var value in values)
        {
            whole.Append(1_000 + whole.Count, "key"u8, new[] { (byte)value }, [new("header", null)]);
        }

        Assert.True(RecordBatchView.TryRead(whole.BuildArray(), out var view, out _));
        using var kept = new RecordBatchBuilder(new() { BaseOffset = offset, LastOffsetDelta = values.Length - 1, Codec = codec });
        foreach (var record in new RecordEnumerator(view.Payload, view))
        {
            if (record.Value.Bytes[0] != '-')
            {
                kept.Append(record);
            }
        }

        return kept.BuildArray();
    }
}
