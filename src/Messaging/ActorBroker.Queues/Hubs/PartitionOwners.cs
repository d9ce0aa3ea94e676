using ActorBroker.Queues.Peers;

namespace ActorBroker.Queues.Hubs;

/// <summary>Decides which readers of a consumer group may read the partitions that this node leads. This class is thread-safe.</summary>
/// <remarks>
/// A partition has either one owner, which has an epoch, or any number of readers without one. Nothing is stored: after
/// a change of the leader, the readers repeat their claims, and the result does not depend on the order of their arrival.
/// </remarks>
internal sealed class PartitionOwners
{
    private readonly Dictionary<(Guid, int, string), HashSet<Holder>> partitions = [];
    private long lastNumber;

    /// <summary>Returns the receiver of the channel; null if the claim is rejected.</summary>
    /// <param name="client">It is called under a lock, and must not call back.</param>
    public IPeerPort? Accept(IPeerPort client, ClaimPartition claim)
    {
        lock (partitions)
        {
            var holders = partitions.GetValueOrDefault(KeyOf(claim)) ?? [];
            var owner = holders.FirstOrDefault() is { Claim.Epoch: not null } first ? first : null;
            if (owner is not null && !Replaces(claim, owner))
            {
                client.Send(new ChannelEnded(
                    $"A reader with epoch {owner.Claim.Epoch} owns partition {claim.Partition} in consumer group '{claim.Group}'. " +
                    "Use an equal or higher epoch, or another consumer group."));
                return null;
            }

            if (claim.Epoch is { } epoch)
            {
                var stolen = new ChannelEnded(
                    $"A new reader with epoch {epoch} has taken over partition {claim.Partition} in consumer group '{claim.Group}'.");
                foreach (var loser in holders)
                {
                    loser.Client.Send(stolen);
                }

                holders.Clear();
            }

            lastNumber = Math.Max(lastNumber, owner?.Rank.Number ?? 0) + 1;
            var rank = claim.Rank ?? new(Math.Max(claim.LeaderEpoch, owner?.Rank.LeaderEpoch ?? 0), lastNumber);
            var holder = new Holder(this, client, claim, rank);
            holders.Add(holder);
            partitions[KeyOf(claim)] = holders;
            client.Send(new PartitionClaimed(rank));
            return holder;
        }
    }

    private static (Guid, int, string) KeyOf(ClaimPartition claim) => (claim.TopicId, claim.Partition, claim.Group);

    /// <summary>A repeated claim also replaces itself: the end of its earlier channel can still be on its way.</summary>
    private static bool Replaces(ClaimPartition claim, Holder owner) =>
        claim.Epoch > owner.Claim.Epoch
        || (claim.Epoch == owner.Claim.Epoch && (claim.Rank is not { } rank || !owner.Rank.IsLaterThan(rank)));

    private void Release(Holder holder)
    {
        lock (partitions)
        {
            if (partitions.TryGetValue(KeyOf(holder.Claim), out var holders) && holders.Remove(holder) && holders.Count == 0)
            {
                partitions.Remove(KeyOf(holder.Claim));
            }
        }
    }

    private sealed class Holder(PartitionOwners owners, IPeerPort client, ClaimPartition claim, ClaimRank rank) : IPeerPort
    {
        public IPeerPort Client => client;

        public ClaimPartition Claim => claim;

        public ClaimRank Rank => rank;

        public void Send(PeerMessage message) => owners.Release(this);
    }
}
