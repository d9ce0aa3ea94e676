using ActorBroker.Metadata;
using ActorBroker.Tiering.Restoring;

namespace ActorBroker.Tiering.Tests.Restoring;

public sealed class RestoreRulesTests
{
    [Fact]
    public void Copies_of_one_history_may_overlap() => Assert.Equal("0-10 7-20", Rebuild(0, Copy(7, 20, leader: 1), Copy(0, 10)));

    [Fact]
    public void An_abandoned_upload_yields_to_the_next_leader() =>
        Assert.Equal("0-10 10-15 15-25", Rebuild(0, Copy(0, 10), Copy(10, 20), Copy(10, 15, leader: 1), Copy(15, 25, leader: 1)));

    [Fact]
    public void Records_that_an_unclean_election_replaced_are_cut_off() =>
        Assert.Equal("0-6! 6-12", Rebuild(0, Copy(0, 10), Copy(10, 20), Copy(6, 12, leader: 1, epoch: 1)));

    [Fact]
    public void Expired_copies_are_skipped() => Assert.Equal("10-20", Rebuild(10, Copy(0, 10), Copy(10, 20), Copy(10, 20)));

    [Fact]
    public void A_missing_copy_is_a_gap() => Assert.Equal(
        (new(10), new(19)),
        Assert.Single(RestoreRules.GapsOf(RestoreRules.Rebuild(0, default, [Copy(0, 10), Copy(20, 30), Copy(30, 40)]))));

    private static RemoteSegment Copy(long first, long end, int leader = 0, int epoch = 0) =>
        new(Guid.NewGuid(), new(first), new(end), 100, 0, new(leader), [new(new(epoch), new(first))]);

    private static string Rebuild(long start, params RemoteSegment[] copies) => string.Join(' ', RestoreRules.Rebuild(0, new(start), copies)
        .Segments.Select(static segment => $"{segment.BaseOffset}-{segment.EndOffset}{(segment.IsTruncated ? "!" : "")}"));
}
