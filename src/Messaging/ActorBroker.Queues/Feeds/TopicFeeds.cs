using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Model.Budgets;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.Logs;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Queues.Feeds;

/// <summary>Runs the feeds of the topics whose first partition this node leads.</summary>
internal sealed class TopicFeeds(HostServices services)
{
    /// <summary>Each feed has its own consumer and buffers.</summary>
    private const int MaxFeeds = 1000;

    private readonly ConcurrentDictionary<FeedDefinition, (TopicFeed Feed, Task Running)> running = [];
    private (object? Bindings, HashSet<FeedDefinition> Feeds) known = (null, []);

    public IEnumerable<string> Problems => running.SelectMany(static entry => entry.Value.Feed.Problems);

    /// <summary>Gets a task that completes when the feeds have ended, after the service has been asked to stop.</summary>
    public Task Stopped => Task.WhenAll(running.Values.Select(static one => one.Running));

    /// <summary>Returns a new binding from a topic's exchange with the current end of the topic.</summary>
    /// <exception cref="QueueException">The topic is unavailable, or the cluster has too many feeds.</exception>
    public async Task<BindingDefinition> AddStartAsync(BindingDefinition binding)
    {
        var (feed, state) = (FeedDefinition.Of(binding), services.Topology.State);
        if (FeedDefinition.ListAll(state) is { Count: >= MaxFeeds } feeds && !feeds.Contains(feed))
        {
            throw QueueException.Invalid(
                $"the cluster has reached the limit of {MaxFeeds} destinations that are bound to topics. "
                + "Bind the queues to a shared exchange");
        }

        var holder = services.Context.Memory.AccountOf(binding.Owner?.Principal)[MemoryUse.Queues];
        if (holder.Room < LogReader.BufferBytes && !FeedDefinition.ListAll(state).Contains(feed))
        {
            throw QueueException.Invalid($"cannot bind to topic {feed.Topic}: {holder.Deny()}");
        }

        try
        {
            var topic = services.Context.FindTopic(feed.Topic) ?? throw QueueException.NoExchange(binding.Source);
            var ends = await FeedPositions.ListEndsAsync(services.Context, feed.Topic, topic.PartitionCount).ConfigureAwait(false);
            var start = new FeedStart(topic.TopicId, [.. ends.Select(static end => end.Offset)])
            {
                Epochs = [.. ends.Select(static end => end.LeaderEpoch)],
            };
            return binding with { Start = start };
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException)
        {
            throw new QueueException(QueueError.Unavailable, $"failed to find the end of topic {feed.Topic}: {error.Message}");
        }
    }

    /// <summary>Starts and stops feeds. Calls must not overlap.</summary>
    public void Maintain()
    {
        var state = services.Topology.State;
        if (!services.Topology.IsCurrent)
        {
            return;
        }

        if (!ReferenceEquals(known.Bindings, state.BindingsBySource))
        {
            known = (state.BindingsBySource, [.. FeedDefinition.ListAll(state).Select(static bindings => bindings.Key)]);
        }

        foreach (var (definition, (feed, task)) in running)
        {
            if (task.IsCompleted)
            {
                running.TryRemove(definition, out _);
                feed.Dispose();
            }
            else if (!known.Feeds.Contains(definition) || !IsLocal(definition))
            {
                feed.Stop(isDeleted: !known.Feeds.Contains(definition));
            }
        }

        foreach (var definition in known.Feeds.Where(definition => !running.ContainsKey(definition) && IsLocal(definition)))
        {
            var feed = new TopicFeed(services, definition);
            running[definition] = (feed, Task.Run(() => RunAsync(definition, feed)));
        }
    }

    private async Task RunAsync(FeedDefinition definition, TopicFeed feed)
    {
        var owner = FeedDefinition.ListAll(services.Topology.State)[definition].FirstOrDefault()?.Owner;
        using var lease = services.Context.Memory.Lease(owner?.Principal, MemoryUse.Queues);
        lease.Set(LogReader.BufferBytes);
        await feed.RunAsync().ConfigureAwait(false);
    }

    /// <summary>The leader of the definitions takes over while the topic is missing or its first partition has no leader.</summary>
    private bool IsLocal(FeedDefinition feed) => services.Context.NodeId
        == (services.Context.FindTopic(feed.Topic) is { Leader: >= 0 } topic ? topic : services.Topology.Topic.Locate())?.Leader;
}
