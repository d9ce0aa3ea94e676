using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Mqtt.Engine;
using ActorBroker.Mqtt.State;
using ActorBroker.Services.Runtime;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Mqtt.Hosting;

/// <summary>Connects an engine to its broker's metadata, its state topics and the other brokers.</summary>
/// <param name="findEngine">Returns the engine, which is created after this.</param>
internal sealed class NodeCluster(ServiceContext context, KafkaMessageLogs logs, Func<MqttEngine> findEngine, CancellationToken stopping)
    : IMqttCluster
{
    private const int MinBatchBytes = 24 << 20;

    public IReadOnlyList<int> LiveNodes => context.LiveBrokers;

    public bool IsReady => context.Node.Health.IsReady;

    private IQueueGateway Gateway => (IQueueGateway)context.Node.Gateway!;

    /// <summary>Creates both state topics unless they exist. The session topic starts the service on every broker.</summary>
    public Task CreateTopicsAsync(CancellationToken cancellation)
    {
        var options = context.Options.Mqtt;
        var maxBytes = Math.Max(MinBatchBytes, 2 * options.MaxPacketBytes);
        Dictionary<string, string?> configs = new(ServiceTopics.Compacted)
        {
            ["flush.mode"] = "group-commit",
            ["unclean.leader.election.enable"] = "false",
            ["max.message.bytes"] = $"{maxBytes}",

            // A new leader reads the last segment, which is not compacted.
            ["segment.bytes"] = $"{maxBytes + (1 << 20)}",
        };
        return Task.WhenAll(new[] { options.RetainedTopic, options.SessionTopic }
            .Select(topic => context.CreateTopicAsync(topic, 1, options.ReplicationFactor, configs, cancellation)));
    }

    public bool IsMember(int node) => context.Node.IsMember(node);

    public (int Node, int Epoch)? FindCoordinator() =>
        context.FindTopic(context.Options.Mqtt.SessionTopic) is { Leader: >= 0 } partition
            ? (partition.Leader, partition.LeaderEpoch)
            : null;

    public IStateLog? TryLead(string topic) =>
        context.FindTopic(topic) is { MirrorLink: null } && Gateway.OpenLog(topic) is { } log
            ? new LeaderStateLog(log, context.Time, stopping)
            : null;

    public Task<Dictionary<string, byte[]>> ReadAsync(string topic) => KafkaMessageLogs.GuardAsync(
        async () =>
        {
            var (partition, values) = (new TopicPartition(topic, 0), new Dictionary<string, byte[]>());
            for (var (offset, end) = (0L, await logs.FindEndAsync(partition, isStable: true).ConfigureAwait(false)); offset < end;)
            {
                var (records, next) = await logs.ReadRecordsAsync(partition, LogPosition.At(offset), waits: false).ConfigureAwait(false);
                records?.ForEach(record => LeaderStateLog.Apply(values, record.Key.GetValueOrDefault().Span, record.Value?.ToArray()));
                offset = next.Offset > offset ? next.Offset : throw new IOException($"the leader returned no records at offset {offset}");
            }

            return values;
        },
        stopping);

    public INodeChannel Connect(int node, INodeChannel receiver)
    {
        var mailbox = findEngine().Mailbox;
        if (node == context.NodeId)
        {
            // A message to the actor for each request would cost more than the request.
            var batches = context.Actors.Nest(mailbox, static () => { }, findEngine().Context.Fail);
            return new LocalChannel(batches, findEngine().Accept(new LocalChannel(batches, receiver.Send)));
        }

        var channel = new RemoteChannel(context, mailbox);
        _ = channel.RunAsync(closed => Gateway.OpenPeerAsync(node, context.Name, closed), receiver.Send, stopping);
        return channel;
    }
}
