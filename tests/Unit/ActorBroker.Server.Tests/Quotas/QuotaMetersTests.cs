using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Server.Quotas;

namespace ActorBroker.Server.Tests.Quotas;

public sealed class QuotaMetersTests
{
    private static readonly QuotaKey Key = QuotaKey.ProducerByteRate;

    private readonly QuotaMeters meters = new(new QuotaWindows(11, 1_000), most: 1_000);

    [Fact]
    public void Any_number_of_client_ids_takes_bounded_memory()
    {
        for (var client = 0; client < 100_000; client++)
        {
            meters.Find(Key, "", client.ToString(), MonotonicTime.Zero + client);
            Assert.True(meters.Count <= 1_000);
        }
    }

    [Fact]
    public void Who_was_silent_for_all_windows_is_forgotten()
    {
        var now = MonotonicTime.Zero + 1;
        meters.Find(Key, "", "silent", now).TryAdd(5, 1, now, out _, out _);
        meters.Find(Key, "", "busy", now).TryAdd(5, 1, now + 11_000, out _, out _);

        meters.Sweep(now + 11_000);

        Assert.Equal(1, meters.Count);
        Assert.False(meters.Find(Key, "", "busy", now).IsDropped);
    }

    [Fact]
    public void A_client_that_comes_back_is_counted_where_its_other_connections_are()
    {
        var applied = new AppliedQuota(1_000, default, "", "c");
        var (first, second) = (new ClientQuota(Key, applied, meters), new ClientQuota(Key, applied, meters));
        first.Add(10_000, MonotonicTime.Zero);
        meters.Sweep(MonotonicTime.Zero + 20_000);

        second.Add(10_000, MonotonicTime.Zero + 20_000);

        Assert.Equal(1, first.Add(1, MonotonicTime.Zero + 20_000, out _));
    }

    [Fact]
    public void Long_names_that_begin_alike_are_counted_apart()
    {
        var beginning = new string('x', 30_000);

        Assert.NotSame(meters.Find(Key, "", beginning + "a", default), meters.Find(Key, "", beginning + "b", default));
        Assert.Same(meters.Find(Key, "", beginning + "a", default), meters.Find(Key, "", beginning + "a", default));
    }
}
