using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;

namespace ActorBroker.Node.Workers;

/// <summary>Applies <see cref="WorkSpread"/> in the shard coordinator, and frees the shards of deleted units.</summary>
internal sealed class WorkAllocation(Cluster cluster, string role, ShardedWork work) : IStartableAllocationStrategy
{
    /// <summary>How long a new coordinator without shards waits for all workers, to avoid moving units right after their start.</summary>
    private const int GatherMs = 2_000;

    /// <summary>An unlisted shard is freed in this round only. If it comes back, this node's list is out of date.</summary>
    private const int FreeingRound = 3;

    private Dictionary<string, int> unlistedRounds = [];
    private HashSet<IActorRef> previousRegions = [];
    private HashSet<string> previousShards = [];
    private long startedMs;

    public void Start() => startedMs = Environment.TickCount64;

    public Task<IActorRef> AllocateShard(
        IActorRef requester, string shardId, IImmutableDictionary<IActorRef, IImmutableList<string>> currentShardAllocations)
    {
        var isGathering = Environment.TickCount64 - startedMs < GatherMs
            && currentShardAllocations.Values.All(static shards => shards.Count == 0)
            && currentShardAllocations.Count < cluster.State.Members.Count(one => one.HasRole(role) && one.Status == MemberStatus.Up);

        // The coordinator requests a new home for every shard that it has freed, and drops the request if it gets no region.
        var isUnwanted = requester.Equals(cluster.System.IgnoreRef) && unlistedRounds.GetValueOrDefault(shardId) == FreeingRound;
        return Task.FromResult(isGathering || isUnwanted
            ? ActorRefs.Nobody
            : currentShardAllocations.MinBy(region => WorkSpread.LoadFor(shardId, region.Value)).Key);
    }

    public Task<IImmutableSet<string>> Rebalance(
        IImmutableDictionary<IActorRef, IImmutableList<string>> currentShardAllocations, IImmutableSet<string> rebalanceInProgress)
    {
        // A hand-off waits for every region, so it must not start while one of them may be gone.
        var isStable = previousRegions.SetEquals(currentShardAllocations.Keys) && rebalanceInProgress.Count == 0
            && !cluster.State.Unreachable.Any(member => member.HasRole(role));

        // A shard that has been handed off has no region for a moment, which makes the remaining ones look uneven.
        var shards = currentShardAllocations.Values.SelectMany(static hosted => hosted).ToHashSet();
        isStable &= previousShards.IsSubsetOf(shards);
        (previousRegions, previousShards) = ([.. currentShardAllocations.Keys], shards);
        return Task.FromResult<IImmutableSet<string>>((isStable ? Choose([.. currentShardAllocations.Values]) : []).ToImmutableHashSet());
    }

    private IEnumerable<string> Choose(IReadOnlyCollection<IEnumerable<string>> workers)
    {
        unlistedRounds = workers.SelectMany(static shards => shards).Where(IsUnlisted)
            .ToDictionary(static shard => shard, shard => unlistedRounds.GetValueOrDefault(shard) + 1);
        return unlistedRounds.Values.Any(static rounds => rounds <= FreeingRound)
            ? unlistedRounds.Where(static shard => shard.Value == FreeingRound).Select(static shard => shard.Key)
            : WorkSpread.Surplus(workers);
    }

    private bool IsUnlisted(string unit) => work.Units?.Contains(unit) == false;
}
