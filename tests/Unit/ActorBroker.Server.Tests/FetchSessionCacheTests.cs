using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Fetching;

namespace ActorBroker.Server.Tests;

public sealed class FetchSessionCacheTests
{
    private static readonly Principal Alice = new("User", "alice");

    private readonly ManualTime time = new();

    [Fact]
    public void A_session_is_resumed_epoch_by_epoch()
    {
        var cache = new FetchSessionCache(10, 100, time);
        var session = cache.Open(Alice, usesTopicIds: true)!;

        Assert.Equal(ErrorCode.None, cache.Resume(Alice, session.Id, 1, true, out var first));
        Assert.Equal(ErrorCode.None, cache.Resume(Alice, session.Id, 2, true, out _));
        Assert.Same(session, first);
        Assert.Equal(ErrorCode.InvalidFetchSessionEpoch, cache.Resume(Alice, session.Id, 2, true, out _));
    }

    [Fact]
    public void After_the_largest_epoch_comes_one()
    {
        Assert.Equal(1, FetchSession.EpochAfter(int.MaxValue));
    }

    [Fact]
    public void Unknown_closed_and_differently_named_sessions_are_refused()
    {
        var cache = new FetchSessionCache(10, 100, time);
        var session = cache.Open(Alice, usesTopicIds: false)!;

        Assert.Equal(ErrorCode.FetchSessionTopicIdError, cache.Resume(Alice, session.Id, 1, true, out _));
        cache.Close(Alice, session.Id);
        Assert.Equal(ErrorCode.FetchSessionIdNotFound, cache.Resume(Alice, session.Id, 1, false, out _));
    }

    [Fact]
    public void Who_finds_out_the_id_of_anothers_session_can_neither_read_nor_end_it()
    {
        var cache = new FetchSessionCache(10, 100, time);
        var session = cache.Open(Alice, usesTopicIds: false)!;

        Assert.Equal(ErrorCode.FetchSessionIdNotFound, cache.Resume(new Principal("User", "mallory"), session.Id, 1, false, out _));
        cache.Close(new Principal("User", "mallory"), session.Id);

        Assert.Equal(ErrorCode.None, cache.Resume(Alice, session.Id, 1, false, out _));
    }

    [Fact]
    public void A_full_cache_gives_out_no_session_until_one_has_been_idle_for_two_minutes()
    {
        var cache = new FetchSessionCache(1, 100, time);
        var idle = cache.Open(Alice, false)!;

        Assert.Null(cache.Open(Alice, false));
        time.Now += TimeSpan.FromMinutes(3);
        Assert.NotNull(cache.Open(Alice, false));
        Assert.Equal(ErrorCode.FetchSessionIdNotFound, cache.Resume(Alice, idle.Id, 1, false, out _));
        Assert.Equal(1, cache.Count);
    }

    [Fact]
    public void A_session_that_goes_beyond_the_bound_of_partitions_ends_and_leaves_its_room_to_others()
    {
        var cache = new FetchSessionCache(10, 3, time);
        var first = cache.Open(Alice, false)!;
        var second = cache.Open(Alice, false)!;

        Assert.True(Keeps(cache, first, 0, 2));
        Assert.False(Keeps(cache, second, 0, 2));
        Assert.Equal(ErrorCode.FetchSessionIdNotFound, cache.Resume(Alice, second.Id, 1, false, out _));
        Assert.True(Keeps(cache, first, 2, 1));
        cache.Close(Alice, first.Id);
        Assert.True(Keeps(cache, cache.Open(Alice, false)!, 0, 3));
    }

    [Fact]
    public void Eviction_wakes_and_detaches_the_waiting_fetch()
    {
        var cache = new FetchSessionCache(1, 100, time);
        var partitions = cache.Open(Alice, false)!.Partitions;
        var isWoken = false;
        Action wake = () => isWoken = true;
        partitions.Attach(wake);

        time.Now += TimeSpan.FromMinutes(3);
        cache.Open(Alice, false);

        Assert.Equal((true, false), (isWoken, partitions.IsAttached(wake)));
    }

    private static bool Keeps(FetchSessionCache cache, FetchSession session, int from, int count)
    {
        session.Partitions.Update(
            Enumerable.Range(from, count).Select(index => new FetchTarget { Topic = "t", TopicId = Model.TopicId.Zero, Partition = index }), []);
        return cache.TryKeep(session);
    }

    private sealed class ManualTime : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;

        public override DateTimeOffset GetUtcNow() => throw new NotSupportedException("the wall clock may be set at any time");
    }
}
