using ActorBroker.Metadata;
using ActorBroker.Mirroring.Fetching;
using ActorBroker.Records;
using static ActorBroker.Mirroring.Fetching.CursorStep;

namespace ActorBroker.Mirroring.Tests;

/// <summary>The cases that the simulation does not generate.</summary>
public sealed class MirrorCursorTests
{
    private readonly MirrorCursor cursor = new(new SingleMessageLog(), skipTo: -1);

    public MirrorCursorTests() => cursor.Restart();

    [Fact]
    public void Messages_in_the_old_format_are_compared_and_copied()
    {
        byte[] response = [.. Message(0, 'a'), .. Message(1, 'b')];

        var copy = Assert.IsType<CopyBatches>(cursor.OnRecords(response, highWatermark: 2, nowMs: 0));

        Assert.Equal(Message(1, 'b'), response[copy.Bytes]);
        Assert.Equal(2, cursor.FetchOffset);
    }

    [Fact]
    public void A_replaced_message_in_the_old_format_is_a_truncation() =>
        Assert.Equal(MirrorStopReason.SourceTruncated, StopAfterRepeating(Message(0, 'x')).Reason);

    [Fact]
    public void A_batch_that_stays_corrupt_stops_the_partition()
    {
        var stop = StopAfterRepeating([.. Message(0, 'a'), .. new byte[100]]);

        Assert.Equal((MirrorStopReason.InvalidBatch, 1), (stop.Reason, stop.Offset));
    }

    [Fact]
    public void Replaced_leaders_with_shorter_logs_do_not_stop_the_partition()
    {
        for (var nowMs = 0; nowMs < 60_000; nowMs += 10_000)
        {
            Assert.IsType<CheckAgain>(cursor.OnOutOfRange(logStartOffset: 0, nowMs));
            cursor.Restart();
            cursor.OnRecords(Message(0, 'a'), highWatermark: 1, nowMs);
            Assert.True(cursor.IsVerified);
            cursor.Restart();
        }
    }

    [Fact]
    public void Records_that_expire_during_an_outage_are_a_gap_in_an_empty_mirror_too()
    {
        var empty = new MirrorCursor(new SingleMessageLog { EndOffset = 0 }, skipTo: -1);
        empty.Restart();
        empty.OnRecords([], highWatermark: 0, nowMs: 0);
        empty.Restart();

        var stop = Assert.IsType<StopMirror>(empty.OnOutOfRange(logStartOffset: 5, nowMs: 0));

        Assert.Equal((MirrorStopReason.RetentionGap, 5), (stop.Reason, stop.Offset));
    }

    private static byte[] Message(long offset, char value)
    {
        using var bytes = new PooledBytes();
        MessageSetWriter.Append(bytes, 1, offset, CompressionCodec.None, TimestampType.CreateTime, 0, default, new[] { (byte)value });
        return bytes.Span.ToArray();
    }

    private StopMirror StopAfterRepeating(byte[] response)
    {
        Assert.IsType<CheckAgain>(cursor.OnRecords(response, highWatermark: 2, nowMs: 0));
        cursor.Restart();
        return Assert.IsType<StopMirror>(cursor.OnRecords(response, highWatermark: 2, nowMs: 10_000));
    }

    private sealed class SingleMessageLog : IMirrorLog
    {
        public long StartOffset => 0;

        public long EndOffset { get; init; } = 1;

        public ReadOnlyMemory<byte> ReadBatch(long offset) => Message(0, 'a');
    }
}
