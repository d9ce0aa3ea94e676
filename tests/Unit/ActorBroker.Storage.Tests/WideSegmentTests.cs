using System.Buffers.Binary;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Recovery;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

/// <summary>Segments of old versions of Kafka whose offsets span more than an index entry can tell.</summary>
public sealed class WideSegmentTests
{
    private const long Far = 1L << 31;

    private readonly LogFixture log = new();

    public static TheoryData<long[]> Spans =>
    [
        new long[] { 0, 1, Far - 1, Far + 5, 3_000_000_000 },
        new long[] { 0, Far - 2, Far - 1, Far },
        new long[] { 0, Far, 2 * Far, 3 * Far, (3 * Far) + 1 },
        new long[] { Far + 7, Far + 8 },
    ];

    [Theory]
    [MemberData(nameof(Spans))]
    public void A_wide_segment_is_split_and_keeps_every_record(long[] offsets) => Check(offsets, [], new OpenState(false, Offset.Zero, Offset.Zero, Offset.Zero));

    [Theory]
    [MemberData(nameof(Spans))]
    public void So_is_one_that_was_closed_in_order(long[] offsets) => Check(offsets, [], new OpenState(true, new Offset(offsets[^1] + 1), Offset.Zero, Offset.Zero));

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 0)]
    [InlineData(false, 5 * Far)]
    public void So_is_one_that_others_follow(bool isClean, long recoveryPoint) =>
        Check([0, Far + 5, 3_000_000_000], [3_000_000_001, 3_000_000_002], new OpenState(isClean, new Offset(recoveryPoint), Offset.Zero, Offset.Zero));

    [Fact]
    public void Half_a_split_is_completed()
    {
        long[] offsets = [0, 1, Far + 5, 3_000_000_000];
        Write(0, offsets);
        Write(Far + 5, offsets[2..]);

        log.Reopen(default);

        Assert.Equal(offsets, Offsets());
        Assert.Equal([0, Far + 5], Bases());
    }

    [Fact]
    public void Aborted_transactions_go_with_their_markers()
    {
        byte[][] batches = [Batches.At(0, 0), Batches.Of(7, 0, 0, transactional: true), Batches.Marker(7, 0, commit: false), Batches.At(Far + 7, 0)];
        BatchPatch.SetBaseOffset(batches[1], Far + 5);
        BatchPatch.SetBaseOffset(batches[2], Far + 6);
        var path = PathOf(0, "log");
        log.Disk.Overwrite(path, [.. batches.SelectMany(batch => batch)]);
        var entry = new byte[34];
        BinaryPrimitives.WriteInt64BigEndian(entry.AsSpan(2), 7);
        BinaryPrimitives.WriteInt64BigEndian(entry.AsSpan(10), Far + 5);
        BinaryPrimitives.WriteInt64BigEndian(entry.AsSpan(18), Far + 6);
        BinaryPrimitives.WriteInt64BigEndian(entry.AsSpan(26), Far + 7);
        log.Disk.Overwrite(PathOf(0, "txnindex"), entry);

        log.Reopen(new OpenState(true, new Offset(Far + 8), Offset.Zero, Offset.Zero));

        Assert.Equal(entry, log.Disk.Content(PathOf(Far + 5, "txnindex")));
        Assert.Empty(log.Disk.Content(PathOf(0, "txnindex")));
    }

    private void Check(long[] wide, long[] next, OpenState saved)
    {
        Write(0, wide);
        if (next.Length > 0)
        {
            Write(next[0], next);
        }

        long[] all = [.. wide, .. next];
        log.Reopen(saved);

        Assert.Equal(all, Offsets());
        Assert.Equal(all[^1] + 1, log.View.LogEndOffset.Value);
        Assert.Equal(0, log.View.LogStartOffset.Value);
        Assert.Equal(all[^1] + 1, log.Append(Batches.Plain()).FirstOffset.Value);

        log.CloseAndReopen();
        Assert.Equal([.. all, all[^1] + 1], Offsets());
        Assert.Null(log.Report);
    }

    private void Write(long baseOffset, long[] offsets) =>
        log.Disk.Overwrite(PathOf(baseOffset, "log"), [.. offsets.SelectMany(offset => Batches.At(offset, leaderEpoch: 0))]);

    private string PathOf(long baseOffset, string kind) => $"{log.Directory}/{baseOffset:D20}.{kind}";

    private List<long> Offsets()
    {
        var offsets = new List<long>();
        foreach (var entry in new BatchEntries(log.ReadAll(0)))
        {
            offsets.Add(entry.OffsetField);
        }

        return offsets;
    }

    private List<long> Bases() =>
        [.. log.Disk.Paths.Where(path => path.EndsWith(".log", StringComparison.Ordinal)).Select(path => long.Parse(Path.GetFileNameWithoutExtension(path))).Order()];
}
