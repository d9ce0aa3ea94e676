using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Queues.Coordination;

/// <summary>Creates and deletes the topics of durable queues, on the leader of the state topic. This class is thread-safe.</summary>
/// <remarks>The definition is stored first, so the next leader can complete what a failed one has started.</remarks>
internal sealed class QueueTopics(ServiceContext context, TopologyStore store)
{
    /// <summary>A segment is deleted only when all its messages are finished. It must also hold the largest message.</summary>
    private const int SegmentBytes = 64 << 20;

    private readonly Dictionary<string, Task> running = [];

    public string[] InProgress
    {
        get
        {
            lock (running)
            {
                return [.. running.Keys];
            }
        }
    }

    /// <summary>Makes a topic exist or not, as the definitions require. The calls for one topic run in order.</summary>
    public Task ReconcileAsync(string topic)
    {
        lock (running)
        {
            var work = running[topic] = RunAfterAsync(running.GetValueOrDefault(topic, Task.CompletedTask), topic);
            work.ContinueWith(_ => Forget(topic, work), TaskScheduler.Default);
            return work;
        }
    }

    private void Forget(string topic, Task work)
    {
        lock (running)
        {
            if (running.GetValueOrDefault(topic) == work)
            {
                running.Remove(topic);
            }
        }
    }

    private async Task RunAfterAsync(Task previous, string topic)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        using var timeout = context.Time.Timeout(context.Options.Queues.RequestTimeoutMs, context.Stopping);
        if (store.State.Removals.Contains(topic))
        {
            await RemoveAsync(topic, timeout.Token).ConfigureAwait(false);
        }
        else if (store.State.QueuesByTopic.TryGetValue(topic, out var queue))
        {
            var replicas = context.Options.Cluster.IsClustered ? context.Options.Queues.ReplicationFactor : (short)1;
            var settings = CreateSettings(queue);
            if (queue.Creator is { } creator && context.ServicesVersion >= 1)
            {
                settings[Model.Configs.LimitEntries.Creator] = creator.Split(':', 2)[^1];
            }

            var removals = store.State.Removals;
            try
            {
                await context.CreateTopicAsync(topic, 1, replicas, settings, timeout.Token).ConfigureAwait(false);
            }
            catch (Client.KafkaException error) when (error.Error == Protocol.ErrorCode.PolicyViolation && removals.Count > 0)
            {
                // A queue's deletion is confirmed before its topic is gone, and until then the topic counts against the limits.
                await Task.WhenAll(removals.Select(ReconcileAsync)).WaitAsync(timeout.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await context.CreateTopicAsync(topic, 1, replicas, settings, timeout.Token).ConfigureAwait(false);
            }
        }
    }

    private async Task RemoveAsync(string topic, CancellationToken timeout)
    {
        // The id is read before the removal is confirmed, so it cannot belong to a later queue with the same name.
        var id = context.FindTopic(topic)?.TopicId;
        if (!(await store.Topic.ReadAsync(timeout).ConfigureAwait(false)).Removals.Contains(topic))
        {
            return;
        }

        if (id is { } existing)
        {
            await context.DeleteTopicAsync(topic, existing, timeout).ConfigureAwait(false);
            await DeleteGroupAsync(topic, timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await store.ChangeAsync(new(new TopicRemoval(topic), IsDeletion: true)).ConfigureAwait(false);
    }

    /// <summary>The group may be missing or have members, and a consumer group with the name is not the queue's.</summary>
    private async Task DeleteGroupAsync(string topic, CancellationToken timeout)
    {
        if (context.FindTopic(TopicName.ConsumerOffsets) is not null)
        {
            await context.Self.Admin.ListShareGroupOffsetsAsync(topic, timeout).ConfigureAwait(false);
            await context.Self.Admin.DeleteGroupsAsync([topic], timeout).ConfigureAwait(false);
        }
    }

    private Dictionary<string, string?> CreateSettings(QueueDefinition queue) => new(QueueTopicRules.Settings!)
    {
        [TopicOwner.Setting] = queue.ToOwner().Text,
        ["cleanup.policy"] = "delete",
        ["compression.type"] = "producer",
        ["remote.storage.enable"] = "false",
        ["unclean.leader.election.enable"] = "false",
        ["segment.bytes"] = $"{SegmentBytes}",
        ["max.message.bytes"] = $"{context.Options.Queues.MaxMessageBytes + (2 << 20)}",
        ["max.decompressed.message.bytes"] = $"{context.Options.Queues.MaxMessageBytes + (2 << 20)}",
    };
}
