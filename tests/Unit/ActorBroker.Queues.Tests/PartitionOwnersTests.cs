using ActorBroker.Queues.Hubs;
using ActorBroker.Queues.Peers;

namespace ActorBroker.Queues.Tests;

public sealed class PartitionOwnersTests
{
    private static readonly ClaimPartition Shared = new(Guid.NewGuid(), 0, "group", null);

    [Fact]
    public void A_new_leader_chooses_the_same_owner_in_whatever_order_the_claims_arrive()
    {
        ClaimPartition[] claims =
        [
            Shared with { Epoch = 5, Rank = new(2, 1) },
            Shared with { Epoch = 5, Rank = new(1, 70) },
            Shared with { Epoch = 4, Rank = new(3, 1) },
            Shared with { Epoch = 4 },
            Shared with { Rank = new(3, 2) },
            Shared,
        ];
        for (var seed = 0; seed < 200; seed++)
        {
            var (owners, order) = (new PartitionOwners(), claims.ToArray());
            new Random(seed).Shuffle(order);

            var readers = Array.ConvertAll(order, claim => new Reader(owners, claim));

            Assert.Same(claims[0], Assert.Single(readers, static reader => reader.IsReading).Claim);
        }
    }

    [Fact]
    public void A_replaced_owner_does_not_return_even_if_its_successor_had_older_metadata()
    {
        var owners = new PartitionOwners();
        var first = new Reader(owners, Shared with { Epoch = 0, Rank = new(7, 900) });
        var second = new Reader(owners, Shared with { Epoch = 0, LeaderEpoch = 6 });

        var returned = new Reader(owners, first.Claim);

        Assert.Equal((false, true, false), (first.IsReading, second.IsReading, returned.IsReading));
    }

    [Fact]
    public void The_late_end_of_a_channel_does_not_release_the_repeated_claim()
    {
        var owners = new PartitionOwners();
        var old = new Reader(owners, Shared with { Epoch = 1, Rank = new(0, 1) });
        var repeated = new Reader(owners, old.Claim);

        old.Leave();

        Assert.Equal((true, false), (repeated.IsReading, new Reader(owners, Shared).IsReading));
        repeated.Leave();
        Assert.True(new Reader(owners, Shared).IsReading);
    }

    private sealed class Reader : IPeerPort
    {
        private readonly IPeerPort? port;

        public Reader(PartitionOwners owners, ClaimPartition claim) => (Claim, port) = (claim, owners.Accept(this, claim));

        public ClaimPartition Claim { get; }

        public bool IsReading { get; private set; }

        public void Send(PeerMessage message) => IsReading = message is PartitionClaimed;

        public void Leave() => port!.Send(new ChannelEnded("left"));
    }
}
