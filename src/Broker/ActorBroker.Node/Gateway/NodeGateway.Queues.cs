using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Node.Gateway;

internal sealed partial class NodeGateway : IQueueGateway, IQueueCleaner, IPeerProbe, IRecordHolds
{
    public bool MayBeFenced => options.Cluster.IsClustered && current()?.Broker.Cluster.MayBeReplaced != false;

    public ILeaderLog? OpenLog(string topic) =>
        current() is { Shares: { } shares, Broker: var broker } && FindFirstPartition(topic) is { IsServing: true } partition
            ? new QueueLeaderLog(partition, broker.Cluster, shares.States)
            : null;

    public (bool IsLeader, bool HasRecords)? Inspect(string topic) =>
        FindFirstPartition(topic) is { IsServing: true } partition ? (true, partition.LogEndOffset > partition.LogStartOffset)
        : Image?.FindTopic(topic) is null ? null
        : (false, false);

    public Task CleanAsync(Func<string, FinishedRecordsReader?> readerOf, CancellationToken cancellation) =>
        current()?.QueueCleaner?.CleanAsync(readerOf, cancellation) ?? Task.CompletedTask;

    public void Hold(IReadOnlyDictionary<(Guid TopicId, int Partition), long> offsets) =>
        current()?.Broker.Partitions.RequiredOffsets = offsets;

    public bool IsTopicNameTaken(string name) => Image?.Topics.Keys.Any(topic => TopicNamesCollide(topic, name)) ?? true;

    public bool TopicNamesCollide(string left, string right) => TopicName.Collides(left, right)
        || (left.Equals(right, StringComparison.OrdinalIgnoreCase) && current()?.DiskIgnoresCase == true);

    public Task<Stream> OpenPeerAsync(int nodeId, string service, CancellationToken cancellation) =>
        OpenTunnelAsync(new NodeId(nodeId), TunnelHeader.EncodePeer(service), cancellation);

    public async Task<bool> HasExitedAsync(int nodeId, string service, CancellationToken cancellation) =>
        await Target.Peers.HasExitedAsync(new NodeId(nodeId), TunnelHeader.EncodePeer(service), cancellation).ConfigureAwait(false);

    public int RecordQuota(CallerIdentity caller, string clientId, bool isProduce, long bytes) =>
        caller.IsNode ? 0 : Quotas?.Record(caller.Principal, clientId, isProduce, bytes) ?? 0;

    private Partition? FindFirstPartition(string topic) =>
        Image?.FindTopic(topic) is { } found ? current()?.Broker.Partitions.Find(new TopicIdPartition(found.Id, 0)) : null;
}
