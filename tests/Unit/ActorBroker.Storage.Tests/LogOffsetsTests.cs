using ActorBroker.Model;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Tests;

public sealed class LogOffsetsTests
{
    private readonly LogBounds offsets = new();

    [Theory]
    [InlineData(3, 10)]
    [InlineData(15, 15)]
    [InlineData(30, 20)]
    public void A_high_watermark_that_was_saved_is_moved_into_the_log(long saved, long expected)
    {
        Load(10, saved, 20);

        Assert.Equal(expected, offsets.HighWatermark.Value);
    }

    [Fact]
    public void The_high_watermark_moves_forward_only_and_not_past_the_end()
    {
        Load(0, 5, 10);

        Assert.False(offsets.TryRaiseHighWatermark(new Offset(5)));
        Assert.True(offsets.TryRaiseHighWatermark(new Offset(11)));
        Assert.False(offsets.TryRaiseHighWatermark(new Offset(12)));
        Assert.Equal(10, offsets.HighWatermark.Value);
    }

    [Fact]
    public void A_cut_takes_the_high_watermark_and_the_start_along()
    {
        Load(8, 9, 10);

        offsets.CutTo(new Offset(7));

        Assert.Equal((7, 7, 7), (offsets.Start.Value, offsets.HighWatermark.Value, offsets.End.Value));
    }

    private void Load(long start, long highWatermark, long end) => offsets.Load(new Offset(start), new Offset(highWatermark), new Offset(end));
}
