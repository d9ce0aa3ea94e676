using ActorBroker.Protocol;
using ActorBroker.Server.Telemetry;

namespace ActorBroker.Server.Tests.Telemetry;

/// <summary>Which requests come in time, as Kafka counts them.</summary>
public sealed class TelemetryClientTests
{
    private const sbyte Zstd = 4;
    private const int IntervalMs = 1_000;

    private static readonly Guid Id = Guid.NewGuid();

    private readonly TelemetryClient client = Of("interval.ms=1000", "metrics=b.,a.");

    [Fact]
    public void A_client_asks_once_in_an_interval()
    {
        Assert.Equal(ErrorCode.None, client.OnGet(0));
        Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, client.OnGet(IntervalMs - 1));
        Assert.Equal(ErrorCode.None, client.OnGet(IntervalMs));
    }

    [Fact]
    public void The_first_push_may_follow_at_once_and_the_next_one_after_an_interval()
    {
        client.OnGet(0);

        Assert.Equal(ErrorCode.None, Push(1));
        Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, Push(IntervalMs));
        Assert.Equal(ErrorCode.None, Push(IntervalMs + 1));
    }

    [Fact]
    public void A_client_from_another_broker_pushes_without_asking() => Assert.Equal(ErrorCode.None, Push(0));

    [Fact]
    public void The_last_push_comes_when_the_client_ends_and_nothing_after_it()
    {
        Push(0);

        Assert.Equal(ErrorCode.None, client.OnPush(client.SubscriptionId, Zstd, isLast: true, 1));
        Assert.Equal(ErrorCode.InvalidRequest, Push(IntervalMs * 2));
    }

    [Theory]
    [InlineData(1, Zstd, ErrorCode.UnknownSubscriptionId)]
    [InlineData(0, 9, ErrorCode.UnsupportedCompressionType)]
    public void Whoever_could_not_know_better_may_ask_at_once_and_push_again(int idOff, sbyte compression, ErrorCode expected)
    {
        client.OnGet(0);

        Assert.Equal(expected, client.OnPush(client.SubscriptionId + idOff, compression, isLast: false, 1));
        Assert.Equal(ErrorCode.None, client.OnGet(2));
        Assert.Equal(ErrorCode.None, Push(3));
    }

    [Fact]
    public void Subscriptions_add_up_and_the_shortest_interval_counts()
    {
        var both = new TelemetryClient(Id, 0, [Subscription("interval.ms=5000", "metrics=a."), Subscription("interval.ms=2000", "metrics=b.,a."), Subscription("interval.ms=100", "metrics=c.", "match=client_id=other")], static _ => "me");

        Assert.Equal(["a.", "b."], both.Metrics);
        Assert.Equal(2_000, both.IntervalMs);
        Assert.Equal(["*"], Of("metrics=a.,*").Metrics);
        Assert.Equal(300_000, Of("interval.ms=100", "match=client_id=other").IntervalMs);
    }

    [Fact]
    public void The_id_of_a_subscription_is_the_same_on_each_broker_and_changes_with_what_is_asked_for()
    {
        Assert.Equal(client.SubscriptionId, Of("metrics=a.,b.", "interval.ms=1000").SubscriptionId);
        Assert.NotEqual(client.SubscriptionId, Of("metrics=a.", "interval.ms=1000").SubscriptionId);
        Assert.NotEqual(client.SubscriptionId, Of("metrics=a.,b.", "interval.ms=1001").SubscriptionId);
    }

    private ErrorCode Push(long nowMs) => client.OnPush(client.SubscriptionId, Zstd, isLast: false, nowMs);

    private static TelemetryClient Of(params string[] settings) => new(Id, 0, [Subscription(settings)], static _ => "me");

    private static MetricsSubscription Subscription(params string[] settings) => new(settings.Select(static setting => setting.Split('=', 2)).ToDictionary(static pair => pair[0], static pair => pair[1]));
}
