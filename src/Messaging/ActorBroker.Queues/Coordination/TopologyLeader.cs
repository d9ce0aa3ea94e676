using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Queues.Coordination;

/// <summary>Decides and stores changes while this node leads the state topic. Concurrent changes share a write.</summary>
internal sealed class TopologyLeader(ServiceContext context, TopologyStore store, PeerNetwork peers)
{
    private const int MaxChangesInBatch = 256;

    private static readonly Backoff Retries = new(10, 250);

    private readonly Channel<PendingChange> pending = Channel.CreateUnbounded<PendingChange>(new() { SingleReader = true });
    private readonly QueueTopics topics = new(context, store);
    private volatile SyncTopology? synced;

    public DefinitionMemory Memory { get; } = new(context, store);

    public bool IsLeader => store.Topic.Locate()?.Leader == context.NodeId;

    /// <summary>Gets the topics that this node is creating or deleting.</summary>
    public string[] TopicsInProgress => topics.InProgress;

    /// <inheritdoc cref="QueueTopics.ReconcileAsync"/>
    public Task ReconcileAsync(string topic) => topics.ReconcileAsync(topic);

    /// <exception cref="QueueException">The change is rejected, or must be sent to the current leader.</exception>
    public async Task<PeerReply> ChangeAsync(TopologyChange change)
    {
        using var timeout = context.Time.Timeout(context.Options.Queues.RequestTimeoutMs, context.Stopping);
        var declared = change is { IsDeletion: false, Replaces: null, Definition: QueueDefinition { Topic: not null } queue }
            ? queue
            : null;
        if (declared is not null && store.State.Removals.Contains(declared.Topic!))
        {
            await topics.ReconcileAsync(declared.Topic!).ConfigureAwait(false);
        }

        var (position, topicWork) = await CommitAsync(change, timeout.Token).ConfigureAwait(false);
        try
        {
            await topicWork.ConfigureAwait(declared is null ? ConfigureAwaitOptions.SuppressThrowing : ConfigureAwaitOptions.None);
        }
        catch (KafkaException error) when (!error.IsRetriable)
        {
            await CommitAsync(change with { IsDeletion = true }, timeout.Token).ConfigureAwait(false);
            throw error.Error == Protocol.ErrorCode.PolicyViolation
                ? QueueException.OverLimit(declared!, error.Message)
                : QueueException.Invalid($"failed to create the topic of {declared!.Name.AsQueue}: {error.Message}");
        }

        if (synced is not { } known || known.Term != position.Term || known.Position < position.Position)
        {
            await Task.WhenAll(context.LiveBrokers.Select(node => SyncAsync(node, position, timeout.Token))).ConfigureAwait(false);
            synced = position;
        }

        return new() { Position = position };
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        for (List<PendingChange> batch = []; await pending.Reader.WaitToReadAsync(stopping).ConfigureAwait(false); batch.Clear())
        {
            while (batch.Count < MaxChangesInBatch && pending.Reader.TryRead(out var next))
            {
                batch.Add(next);
            }

            try
            {
                await DecideAsync(batch, stopping).ConfigureAwait(false);
            }
            catch (ServiceException error)
            {
                batch.ForEach(
                    change => change.TrySetException(error as QueueException ?? QueueException.Invalid($"{error.Message} {error.Hint}")));
            }
        }
    }

    private static StateRecord Encode(string key, Definition? value, long nowMs) => new(
        Encoding.UTF8.GetBytes(key),
        value is null ? null : JsonSerializer.SerializeToUtf8Bytes(value, DefinitionJson.Default.Definition),
        nowMs);

    private async Task<(SyncTopology Position, Task TopicWork)> CommitAsync(TopologyChange change, CancellationToken timeout)
    {
        var request = new PendingChange(change);
        pending.Writer.TryWrite(request);
        using var abandon = timeout.Register(() => request.TrySetCanceled(timeout));
        return await request.Task.ConfigureAwait(false);
    }

    private async Task DecideAsync(List<PendingChange> batch, CancellationToken stopping)
    {
        // A committed append proves that the state was current. Any other result needs a confirmed read.
        for (var attempt = 0; attempt < 2 && IsLeader; attempt++)
        {
            var isConfirmed = attempt > 0;
            var basis = isConfirmed ? await store.Topic.ReadAsync(stopping).ConfigureAwait(false) : store.State;

            // A change that has timed out must not undo what its client has done since.
            batch.RemoveAll(static change => change.Task.IsCanceled);
            var (edit, outcomes) = Decide(basis, batch);
            var end = new SyncTopology(basis.Term, basis.Position + edit.Records.Count);
            if (edit.Records is [] ? isConfirmed : await TryAppendAsync(basis, edit, end).ConfigureAwait(false))
            {
                foreach (var (change, (error, touched)) in batch.Zip(outcomes))
                {
                    _ = error is null
                        ? change.TrySetResult((end, Task.WhenAll(touched.Select(topics.ReconcileAsync))))
                        : change.TrySetException(error);
                }

                return;
            }
        }

        throw new QueueException(QueueError.Unavailable, $"node {context.NodeId} cannot write to {store.Topic.Name}");
    }

    private (TopologyEdit Edit, List<(QueueException? Error, string[] Topics)> Outcomes) Decide(
        TopologyState basis, List<PendingChange> batch)
    {
        List<(QueueException? Error, string[] Topics)> outcomes = [];
        var gateway = (IQueueGateway)context.Node.Gateway!;
        var edit = new TopologyEdit(basis, context.Options.Queues, name => gateway.IsTopicNameTaken(name)
            || topics.InProgress.Concat(outcomes.SelectMany(static one => one.Topics))
                .Any(other => other != name && gateway.TopicNamesCollide(other, name)))
        {
            HasRestoredTopic = HasRestoredTopic,
            IsProtected = context.Node.IsDeletionProtected,
            FindShortage = Memory.Admit,
            MaxQueuesOf = principal => (gateway as IUserGateway)?.MaxQueuesOf(principal),
            PolicyTimeMs = context.ServicesVersion >= 1 ? context.Time.GetUtcNow().ToUnixTimeMilliseconds() : null,
        };
        foreach (var request in batch)
        {
            try
            {
                var before = edit.Records.Count;
                edit.Apply(request.Change);
                var removed = edit.Records.Skip(before).Select(static record => record.Value).OfType<TopicRemoval>()
                    .Select(static one => one.Topic);
                var kept = request.Change is { IsDeletion: false, Definition: QueueDefinition queue }
                    ? edit.State.Queues[queue.Name].Topic
                    : null;
                outcomes.Add((null, kept is null ? [.. removed] : [kept]));
            }
            catch (QueueException error)
            {
                outcomes.Add((error, []));
            }
        }

        return (edit, outcomes);
    }

    /// <summary>An entity cannot use a topic without its earlier definition, which has the key to the topic's records.</summary>
    private bool HasRestoredTopic(QueueDefinition queue)
    {
        var owner = context.Node.OwnerOf(queue.Topic!);
        var topic = context.FindTopic(queue.Topic!);
        if (owner == queue.ToOwner() && topic is { MirrorLink: not null })
        {
            throw new QueueException(
                QueueError.ResourceLocked, $"{queue.Name.AsQueue} is being restored or mirrored; retry when {queue.Topic} is writable");
        }

        return !queue.Kind.HasBusOperations && topic is { PartitionCount: 1, MirrorLink: null }
            && (owner == queue.ToOwner() || owner == TopicOwner.UnnamedQueue);
    }

    private async Task<bool> TryAppendAsync(TopologyState basis, TopologyEdit edit, SyncTopology end)
    {
        var nowMs = context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var (status, reason) = await store.Topic.AppendLocallyAsync(
            basis.Term, basis.Position, edit.Records.Select(record => Encode(record.Key, record.Value, nowMs)),
            latest => latest.Term == basis.Term && latest.Position == basis.Position ? edit.State with { Position = end.Position } : latest)
            .ConfigureAwait(false);
        return status == ConditionalAppendStatus.Failed
            ? throw QueueException.Invalid($"failed to write to {store.Topic.Name}: {reason}")
            : status == ConditionalAppendStatus.Committed;
    }

    /// <summary>A fenced node is not awaited, because it reads the state again before it routes another message.</summary>
    private async Task SyncAsync(int node, SyncTopology position, CancellationToken cancellation)
    {
        for (var failures = 1; (await peers.CallAsync(node, position).WaitAsync(cancellation).ConfigureAwait(false)).Error is not null;
            failures++)
        {
            if (!context.LiveBrokers.Contains(node))
            {
                return;
            }

            await Task.Delay(Retries.Delay(failures), context.Time, cancellation).ConfigureAwait(false);
        }
    }

    private sealed class PendingChange(TopologyChange change)
        : TaskCompletionSource<(SyncTopology, Task)>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public TopologyChange Change => change;
    }
}
