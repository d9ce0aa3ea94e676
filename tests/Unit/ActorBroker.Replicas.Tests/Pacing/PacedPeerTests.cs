using ActorBroker.Model;
using ActorBroker.Replicas.Pacing;

namespace ActorBroker.Replicas.Tests.Pacing;

public sealed class PacedPeerTests
{
    [Theory]
    [InlineData(20e6, 80e6, 1_000)]
    [InlineData(20e6, 80e6, 1_000_000)]
    [InlineData(double.PositiveInfinity, 20e6, 100_000)]
    public void Partitions_share_the_lower_rate_evenly_at_any_batch_size(double localRate, double reportedRate, int readBytes)
    {
        var peer = new PacedPeer(MonotonicTime.Zero) { Limit = (reportedRate, MonotonicTime.Zero + 10_000) };
        var woken = new Queue<int>();
        var copies = Enumerable.Range(0, 5).Select(i => new PacedCopy(new NodeId(2), () => woken.Enqueue(i))).ToList();
        var sent = new long[copies.Count];
        copies.ForEach(peer.Enqueue);

        for (var now = MonotonicTime.Zero; now < peer.Limit.Until; now += 4)
        {
            peer.Serve(localRate, now);
            while (woken.TryDequeue(out var i))
            {
                sent[i] += readBytes;
                peer.Settle(copies[i], readBytes);
                peer.Enqueue(copies[i]);
                peer.Serve(localRate, now);
            }
        }

        Assert.All(sent, bytes => Assert.InRange(bytes, 39e6, 41e6));
    }
}
