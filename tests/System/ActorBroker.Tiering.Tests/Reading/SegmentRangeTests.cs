using ActorBroker.Metadata;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Tiering.Reading;

namespace ActorBroker.Tiering.Tests.Reading;

public sealed class SegmentRangeTests : RemoteReadTestBase
{
    private static readonly RemoteLog Catalog =
        new RemoteLog { StartOffset = new(10) }.With(Copy(10, 20)).With(Copy(15, 30)).With(Copy(35, 50));

    [Fact]
    public async Task Overlapping_copies_and_gaps_yield_each_offset_once()
    {
        await StartAsync(0);

        Assert.Equal([(10, 17, 20), (15, 20, 30), (35, 30, 40)], Split(17, 40));
    }

    [Fact]
    public async Task Offsets_outside_the_catalog_are_not_skipped()
    {
        await StartAsync(0);

        Assert.Throws<RemoteReadException>(() => Split(5, 20));
        Assert.Throws<RemoteReadException>(() => Split(50, 60));
    }

    private static RemoteSegment Copy(long first, long end) =>
        new(Guid.NewGuid(), new(first), new(end), 1, 0, default, []) { State = RemoteSegmentState.Finished };

    private List<(long Base, long From, long End)> Split(long from, long end) =>
    [
        .. SegmentRange.Split(new(Replica()!, new(from), new(end)), Catalog)
            .Select(static range => (range.Key.BaseOffset.Value, range.From.Value, range.End.Value)),
    ];
}
