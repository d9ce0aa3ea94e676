using ActorBroker.Membership.Downing;
using Akka.Actor;

namespace ActorBroker.Membership.Tests;

public sealed class PathRecoveryTests
{
    private static readonly Address Member = new("akka.tcp", "cluster", "node-2", 9194);
    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromSeconds(8);

    private readonly PathRecovery recovery = new(RemovalTimeout);

    [Fact]
    public void A_member_whose_path_returns_has_time_to_be_heard() =>
        Assert.InRange(FindRemovalMs(0, static ms => ms >= 5000), 11_000, 11_500);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_paused_or_unreachable_member_is_removed_on_time(bool accepts) => Assert.Equal(8000, FindRemovalMs(0, _ => accepts));

    [Fact]
    public void One_lost_probe_postpones_nothing() => Assert.Equal(8000, FindRemovalMs(0, static ms => ms is < 5000 or >= 5400));

    [Fact]
    public void A_flapping_path_postpones_a_removal_once() =>
        Assert.InRange(FindRemovalMs(0, static ms => ms / 3000 % 2 == 1), 9000, 9500);

    [Fact]
    public void Each_silence_is_judged_by_itself()
    {
        FindRemovalMs(0, static ms => ms >= 5000);

        Assert.InRange(FindRemovalMs(60_000, static ms => ms >= 4000), 10_000, 10_500);
        Assert.Equal(8000, FindRemovalMs(120_000, static _ => true));
    }

    private int FindRemovalMs(int startMs, Func<int, bool> accepts)
    {
        for (var ms = 0; ; ms += 50)
        {
            var (silence, now) = (TimeSpan.FromMilliseconds(ms), TimeSpan.FromMilliseconds(startMs + ms));
            if (recovery.TryProbe(Member, silence, now))
            {
                recovery.OnProbed(Member, accepts(ms), now);
            }

            if (recovery.Discount(Member, silence, now) >= RemovalTimeout)
            {
                return ms;
            }
        }
    }
}
