using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Figures;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Node.Lag;

/// <summary>Measures backlogs where their partitions are. This class is thread-safe.</summary>
/// <param name="ask">Queries another node, and returns null if it does not respond in time.</param>
internal sealed class ClusterBacklogs(
    NodeId self, ClusterState cluster, LocalPartitions partitions, Func<NodeId, NodeQuestion, Task<NodeAnswer?>> ask, TimeProvider clock)
{
    /// <summary>Keeps a message below the cluster's frame size, also with long topic names.</summary>
    private const int MaxQueryBytes = 96 * 1024;

    /// <inheritdoc cref="GroupProgress.MayHaveMarkers"/>
    public bool MayHaveMarkers => cluster.Image.FindTopic(TopicName.TransactionState) is not null;

    /// <summary>Responds to another node, for the partitions that this node leads.</summary>
    public Backlog?[] ReadLed(IReadOnlyList<BacklogQuery> queries)
    {
        var reader = new LocalBacklogs(clock.GetUtcNow().ToUnixTimeMilliseconds());
        return [.. queries.Select(query => FindLed(query) is { } partition ? reader.Read(partition, query) : null)];
    }

    /// <summary>Returns each position's backlog; null where the leader is unavailable.</summary>
    /// <param name="acceptsFollowers">Whether a local in-sync follower may respond. It can be one fetch behind its leader.</param>
    public async Task<Backlog?[]> ReadAsync(IReadOnlyList<Position> positions, bool acceptsFollowers)
    {
        var image = cluster.Image;
        var reader = new LocalBacklogs(clock.GetUtcNow().ToUnixTimeMilliseconds());
        var backlogs = new Backlog?[positions.Count];
        Dictionary<NodeId, List<(int Index, BacklogQuery Query)>> remote = [];
        for (var index = 0; index < positions.Count; index++)
        {
            var (name, number) = positions[index].Partition;
            if (image.FindTopic(name) is not { } topic || (uint)number >= topic.Partitions.Count)
            {
                continue;
            }

            var query = new BacklogQuery(name, number, positions[index].Offset, positions[index].Finished);
            var state = topic.Partitions[number];
            var isFollower = acceptsFollowers && state.Leader != self && state.Isr.Contains(self);
            if ((isFollower ? partitions.Find(name, number) : FindLed(query)) is { } local)
            {
                backlogs[index] = reader.Read(local, query);
            }
            else if (state.Leader != NodeId.None && state.Leader != self)
            {
                remote.TryAdd(state.Leader, []);
                remote[state.Leader].Add((index, query));
            }
        }

        await Task.WhenAll(remote.Select(leader => AskAsync(leader.Key, leader.Value, backlogs))).ConfigureAwait(false);
        return backlogs;
    }

    private Partition? FindLed(BacklogQuery query) =>
        partitions.Find(query.Topic, query.Partition) is { } partition && KnownEnd.Of(partition) != Offset.Unknown ? partition : null;

    private async Task AskAsync(NodeId leader, List<(int Index, BacklogQuery Query)> queries, Backlog?[] backlogs)
    {
        var maxBytes = queries.Max(static one => 128 + (2 * one.Query.Topic.Length) + (20 * (one.Query.Finished?.Length ?? 0)));
        foreach (var chunk in queries.Chunk(MaxQueryBytes / maxBytes))
        {
            // Release 1.0.0 ignores the backlogs, and responds with the ends.
            var question = new NodeQuestion
            {
                Backlogs = [.. chunk.Select(static one => one.Query)],
                Ends = [.. chunk.Select(static one => new PartitionName(one.Query.Topic, one.Query.Partition))],
            };
            if (await ask(leader, question).ConfigureAwait(false) is not { } answer)
            {
                return;
            }

            for (var at = 0; at < chunk.Length; at++)
            {
                backlogs[chunk[at].Index] = answer.Backlogs is { } exact ? exact.ElementAtOrDefault(at)
                    : answer.Ends?.ElementAtOrDefault(at) is >= 0 and var end ? Estimate(chunk[at].Query, end)
                    : null;
            }
        }
    }

    private static Backlog Estimate(BacklogQuery query, long end)
    {
        var finished = query.Finished?.Chunk(2).Sum(static range => range[1] - range[0]) ?? 0;
        return new(0, end, Math.Max(0, end - query.From - finished), IsExact: false, query.From);
    }
}
