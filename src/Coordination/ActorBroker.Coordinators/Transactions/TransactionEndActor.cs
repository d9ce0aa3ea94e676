using ActorBroker.Coordination;
using ActorBroker.Coordination.Transactions;
using ActorBroker.Engine;
using ActorBroker.Model;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Coordinators.Transactions;

/// <summary>Have the end of a transaction written into all its partitions.</summary>
/// <param name="Epoch">In which this node coordinates it.</param>
/// <param name="Owner">Who keeps the transactional id, and hears what comes of it.</param>
internal sealed record EndTransaction(WriteMarkers Task, LeaderEpoch Epoch, IActorRef Owner);

/// <summary>A transaction on its way to its end.</summary>
/// <param name="since">As <see cref="TimeProvider.GetTimestamp"/> had it.</param>
internal sealed class TransactionEnding(EndTransaction order, long since)
{
    public EndTransaction Order { get; } = order;

    public long Since { get; } = since;

    /// <summary>Partitions that do not know of the end.</summary>
    public int Left { get; set; } = order.Task.Partitions.Count;

    /// <summary>Gets or sets the partitions of deleted or undeleted topics that were added to the transaction's own.</summary>
    public HashSet<TopicPartition>? Earlier { get; set; }

    /// <summary>Gets or sets whether a partition had no topic when it was due. That topic may have returned since.</summary>
    public bool HasSkipped { get; set; }

    /// <summary>Gets or sets the last of the transaction's own partitions, which the owner learns of after all earlier ones.</summary>
    public IReadOnlyList<TopicPartition>? Withheld { get; set; }
}

/// <summary>Some partitions of a transaction that ends.</summary>
internal sealed record EndingPart(TransactionEnding Ending, IReadOnlyList<TopicPartition> Partitions);

/// <summary>
/// Has the leaders of partitions write how transactions ended, again and again until each has done it. What belongs to an owner ends with the owner: whoever
/// coordinates the transactional id next begins anew.
/// Supervision: who restarts tells itself what was not done.
/// </summary>
internal sealed class TransactionEndActor(TransactionPeers peers) : NodeRequestActor<EndingPart>(peers, atOnce: 1), IWithTimers
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    /// <summary>By then this node knows each topic to which a producer could write: one that it does not know is gone.</summary>
    private static readonly TimeSpan UnknownTopicLimit = TimeSpan.FromSeconds(5);

    private readonly TransactionPeers peers = peers;
    private readonly TopicRenames renames = new(peers.Cluster);
    private readonly Dictionary<IActorRef, TransactionEnding> endings = [];
    private readonly List<EndingPart> retries = [];
    private readonly ILogger logger = ActorLogger.Of(Context);

    private sealed record Retry;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreRestart(Exception reason, object message)
    {
        foreach (var ending in endings.Values)
        {
            Self.Tell(ending.Order, Self);
        }

        base.PreRestart(reason, message);
    }

    protected override void OnMessage(object message)
    {
        switch (message)
        {
            case EndTransaction order:
                OnOrder(order);
                break;
            case EndsWritten written when End(written.Token) is { } parts:
                OnWritten(parts, written.Outcomes);
                break;
            case EndsWritten:
                break; // it was asked again meanwhile
            case Retry:
                OnRetry();
                break;
            case Terminated ended:
                endings.Remove(ended.ActorRef);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    protected override int SizeOf(EndingPart item) => item.Partitions.Count;

    protected override bool IsWanted(EndingPart item) => endings.GetValueOrDefault(item.Ending.Order.Owner) == item.Ending;

    protected override object Compose(RequestToken token, IReadOnlyList<EndingPart> items) => new WriteEnds(token, [.. items.Select(static part =>
        new TransactionEnd(part.Ending.Order.Task.Producer, part.Ending.Order.Task.IsCommit, part.Ending.Order.Epoch.Value, part.Ending.Order.Task.Version, part.Partitions))]);

    protected override void OnFailed(IReadOnlyList<EndingPart> items)
    {
        foreach (var part in items)
        {
            TryLater(part);
        }
    }

    private void OnOrder(EndTransaction order)
    {
        if (!endings.ContainsKey(order.Owner))
        {
            Context.Watch(order.Owner);
        }

        var ending = new TransactionEnding(order, peers.Time.GetTimestamp());
        endings[order.Owner] = ending;
        Route(new EndingPart(ending, [.. order.Task.Partitions]));
    }

    /// <summary>Asks the leaders. Whoever has none now is tried later.</summary>
    private void Route(EndingPart part)
    {
        foreach (var led in part.Partitions.GroupBy(LeaderOf))
        {
            if (led.Key is { } leader && leader != NodeId.None)
            {
                foreach (var some in led.Chunk(NodeRequests<EndingPart>.MaxPartitions))
                {
                    Ask(leader, part with { Partitions = some });
                }
            }
            else if (led.Key is null && (peers.Time.GetElapsedTime(part.Ending.Since) >= UnknownTopicLimit || led.All(IsRenamed)))
            {
                part.Ending.HasSkipped = true;
                part.Ending.Earlier?.ExceptWith(led);
                Tell(part.Ending, [.. led]);
            }
            else
            {
                TryLater(part with { Partitions = [.. led] });
            }
        }

        bool IsRenamed(TopicPartition partition) =>
            HiddenTopicName.Matches(partition.Topic) || renames.FindEarlier(partition, part.Ending.Order.Task.StartMs).Any();
    }

    /// <summary>Null when there is no such partition.</summary>
    private NodeId? LeaderOf(TopicPartition partition) =>
        peers.Cluster.Image.FindTopic(partition.Topic) is { } topic && partition.Partition < topic.Partitions.Count ? topic.Partitions[partition.Partition].Leader : null;

    private void OnWritten(IReadOnlyList<EndingPart> parts, IReadOnlyList<EndOutcome> outcomes)
    {
        var at = 0;
        foreach (var part in parts)
        {
            var of = part.Partitions.Select(partition => (Partition: partition, Outcome: at < outcomes.Count ? outcomes[at++] : EndOutcome.NotWritten)).ToLookup(static end => end.Outcome, static end => end.Partition);
            if (!IsWanted(part))
            {
                continue;
            }

            if (of.Contains(EndOutcome.Fenced))
            {
                OnFenced(part.Ending, of[EndOutcome.Fenced].First());
                continue;
            }

            Tell(part.Ending, [.. of[EndOutcome.Written]]);
            if (of.Contains(EndOutcome.NotWritten))
            {
                TryLater(part with { Partitions = [.. of[EndOutcome.NotWritten]] });
            }
        }
    }

    private void Tell(TransactionEnding ending, IReadOnlyList<TopicPartition> done)
    {
        if (done.Count == 0)
        {
            return;
        }

        ending.Left -= done.Count;
        if (ending.Left > 0)
        {
            if (ending.Withheld is null)
            {
                ending.Order.Owner.Tell(new MarkerEvent.Written(ending.Order.Task.Producer, done), Self);
            }
        }
        else if (!TryFollowRenames(ending, done))
        {
            ending.Order.Owner.Tell(new MarkerEvent.Written(ending.Order.Task.Producer, ending.Withheld ?? done), Self);
            Forget(ending.Order.Owner);
        }
    }

    /// <summary>Continues with the topics that had the partitions' names, so that they return with the transaction's outcome.</summary>
    private bool TryFollowRenames(TransactionEnding ending, IReadOnlyList<TopicPartition> last)
    {
        if (renames.Version is null)
        {
            return false;
        }

        var task = ending.Order.Task;
        var marked = ending.Earlier ??= [];
        var more = task.Partitions
            .SelectMany(own => renames.FindEarlier(own, task.StartMs).Where(other => other != own || ending.HasSkipped))
            .Where(marked.Add).ToList();
        if (more.Count == 0)
        {
            return false;
        }

        ending.Withheld ??= last;
        ending.Left = more.Count;
        Route(new EndingPart(ending, more));
        return true;
    }

    private void OnFenced(TransactionEnding ending, TopicPartition partition)
    {
        var task = ending.Order.Task;
        CoordinatorTrace.EndFenced(logger, task.TransactionalId, task.Producer, ending.Order.Epoch, partition);
        Forget(ending.Order.Owner);
        ending.Order.Owner.Tell(new MarkerEvent.Fenced(task.Producer), Self);
    }

    private void Forget(IActorRef owner)
    {
        endings.Remove(owner);
        Context.Unwatch(owner);
    }

    private void TryLater(EndingPart part)
    {
        retries.Add(part);
        if (retries.Count == 1)
        {
            Timers.StartSingleTimer(nameof(Retry), new Retry(), RetryPause);
        }
    }

    private void OnRetry()
    {
        var due = retries.ToList();
        retries.Clear();
        foreach (var part in due.Where(IsWanted))
        {
            Route(part);
        }
    }
}
