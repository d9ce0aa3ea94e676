using ActorBroker.Model;

namespace ActorBroker.Controllers.Tests;

public sealed class QuorumLeaseTests
{
    private readonly QuorumLease lease = new();

    [Fact]
    public void After_a_pause_only_a_later_response_of_a_majority_renews_the_lease()
    {
        Tick(1, atMs: 100, peerRepliedAt: 0);
        Assert.True(lease.IsValid(1_000));
        Assert.False(lease.IsValid(9_000));

        Tick(2, atMs: 9_000, peerRepliedAt: 2);
        Tick(6, atMs: 9_400, peerRepliedAt: 2);
        Assert.False(lease.IsValid(9_400));

        Tick(7, atMs: 9_500, peerRepliedAt: 6);
        Assert.True(lease.IsValid(9_500));
    }

    private void Tick(long tick, long atMs, long peerRepliedAt) =>
        lease.OnTick(tick, atMs, tickMs: 100, new Dictionary<NodeId, long> { [new(1)] = tick, [new(2)] = peerRepliedAt }, majority: 2);
}
