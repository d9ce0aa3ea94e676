using ActorBroker.Coordinators.Sharing;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Server;
using ActorBroker.Server.Auditing;

namespace ActorBroker.Node;

/// <summary>Lines of the audit as records of a topic, which is made when it is missing. A node writes to a partition that it leads, where there is one.</summary>
internal sealed class AuditTopic(string topic, Broker broker, LeaderAppends appends, TimeProvider time) : IAuditTarget
{
    public string Name => $"topic {topic}";

    public async Task<string?> WriteAsync(IReadOnlyList<byte[]> lines)
    {
        await broker.EnsureAuditTopic(topic).ConfigureAwait(false);
        if (broker.Cluster.Image.FindTopic(topic) is not { } known)
        {
            return "the topic cannot be created at the moment";
        }

        var partition = known.Partitions.FirstOrDefault(candidate => candidate.Leader == broker.NodeId) ?? known.Partitions.FirstOrDefault(static candidate => candidate.Leader != NodeId.None);
        if (partition is null)
        {
            return "no partition of the topic has a leader";
        }

        using var builder = new RecordBatchBuilder();
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var line in lines)
        {
            builder.Append(now, default, line);
        }

        var error = await appends.RunAsync(new TopicIdPartition(known.Id, partition.Index), partition.Leader, builder.BuildArray()).ConfigureAwait(false);
        return error == ReplicaError.None ? null : $"the leader of partition {partition.Index} returned {error}";
    }
}
