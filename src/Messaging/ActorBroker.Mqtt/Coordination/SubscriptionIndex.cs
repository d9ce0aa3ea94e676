using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Topics;

namespace ActorBroker.Mqtt.Coordination;

/// <summary>Matches every record against the stored subscriptions, and notes in each backlog where its messages are.</summary>
/// <remarks>
/// It includes the sessions that are connected, whose nodes may fail. The backlogs are stored every few seconds, followed by the
/// offsets from which the next coordinator must match again.
/// </remarks>
internal sealed class SubscriptionIndex(CoordinatorParts parts)
{
    private const int CheckpointMs = 5000;

    private readonly FilterIndex<IndexEntry> entries = new();
    private readonly Dictionary<(CoordinatedSession, string), IndexEntry> own = [];
    private readonly Dictionary<string, IndexEntry> groups = [];
    private readonly HashSet<int> catchingUp = [];
    private HashSet<IndexEntry> changed = [];
    private long[] positions = [];
    private bool hasMoved;

    public IEnumerable<SharedGroup> Groups => groups.Values.Select(static entry => entry.Group!);

    public bool IsCurrent => positions.Index().All(one => !IsBehind(one.Index));

    private MessageTail Tail => parts.Store.Tail;

    public long PositionOf(int stream) => positions.ElementAtOrDefault(stream);

    public SharedGroup? FindGroup(string? filter) => filter is null ? null : groups.GetValueOrDefault(filter)?.Group;

    /// <param name="stored">The offsets of the last checkpoint.</param>
    public void Follow(IReadOnlyList<LogStream> streams, long[]? stored = null) => positions =
        [.. positions, .. streams.Skip(positions.Length)
            .Select(stream => Math.Max(stream.Start, stored?.ElementAtOrDefault(stream.Number) ?? 0))];

    /// <summary>Returns the offsets from which a session's backlog is incomplete.</summary>
    public long[] EndsOf(CoordinatedSession session)
    {
        long[] ends = [.. positions.Select((offset, stream) => Math.Max(offset, session.Progress.Next?.ElementAtOrDefault(stream) ?? 0))];
        foreach (var range in session.Backlog.Ranges.Where(range => range.Stream < ends.Length))
        {
            ends[range.Stream] = Math.Max(ends[range.Stream], range.End);
        }

        return ends;
    }

    /// <param name="load">Returns a group's stored state while the coordinator is loading; null afterwards.</param>
    public void Add(CoordinatedSession session, MqttSubscription subscription, Func<string, StoredSharedGroup?>? load = null)
    {
        var filter = subscription.Filter;
        if (!TopicFilters.IsShared(filter))
        {
            if (!own.TryGetValue((session, filter), out var entry))
            {
                entries.Add(filter, entry = own[(session, filter)] = new(session, null));
            }

            entry.Subscription = subscription;
            return;
        }

        var (group, isNew) = (FindGroup(filter), !groups.ContainsKey(filter));
        if (group is null)
        {
            // An earlier group with this filter may have delivered the records that the next coordinator matches again.
            var since = positions.Select((offset, stream) => Math.Max(offset, subscription.Since?.ElementAtOrDefault(stream) ?? 0));
            group = new(parts, filter, load?.Invoke(filter) ?? new([.. since], null, null));
            entries.Add(group.Pattern, groups[filter] = new(null, group));
        }

        group.Members[session] = subscription;
        group.Schedule();
        if (isNew && load is null)
        {
            group.Save();
        }
    }

    public void Remove(CoordinatedSession session, string filter)
    {
        if (own.Remove((session, filter), out var entry))
        {
            entries.Remove(filter, entry);
        }
        else if (FindGroup(filter) is { } group && group.Members.Remove(session) && group.Members.Count == 0)
        {
            groups.Remove(filter, out entry);
            entries.Remove(group.Pattern, entry!);
            parts.Writer.Changes.Delete(StateKeys.Group + filter);
            parts.Context.Counters.Drop(MessageDrop.SessionEnded, group.Queued);
        }
    }

    /// <summary>Matches a block if it continues the stream.</summary>
    public void Apply(int stream, LogBlock block)
    {
        if (stream >= positions.Length || positions[stream] < block.Start || positions[stream] >= block.End)
        {
            return;
        }

        var counters = parts.Context.Counters;
        counters.Drop(MessageDrop.InvalidKey, block.InvalidKeys);
        counters.Drop(MessageDrop.Retention, block.IsGone && entries.Count > 0 ? block.End - positions[stream] : 0);
        counters.OmittedHeaders += block.OmittedHeaders;
        foreach (var message in entries.Count == 0 ? [] : block.Messages.AsSpan(block.IndexOf(positions[stream])))
        {
            Match(message);
        }

        (positions[stream], hasMoved) = (block.End, true);
    }

    /// <summary>Removes deleted records from the backlogs that no node is reading, so that they do not take the room of new ones.</summary>
    /// <returns>The number of lost messages.</returns>
    public long TrimBelow(int stream, long start)
    {
        var total = 0L;
        foreach (var entry in own.Values.Concat(groups.Values).Where(static entry => entry.Session?.Holder is null))
        {
            if ((entry.Session?.Backlog.TrimBelow(stream, start) ?? entry.Group!.TrimBelow(stream, start)) is > 0 and var lost)
            {
                parts.Context.Counters.Drop(MessageDrop.Retention, lost);
                hasMoved |= changed.Add(entry);
                total += lost;
            }
        }

        return total;
    }

    /// <summary>Starts reading the records that this node's tail has passed.</summary>
    public void CatchUp()
    {
        for (var stream = 0; stream < positions.Length; stream++)
        {
            if (IsBehind(stream) && catchingUp.Add(stream))
            {
                parts.Writer.Run(CatchUpAsync(stream));
            }
        }
    }

    public async Task StoreCheckpointsAsync()
    {
        for (var writer = parts.Writer; !writer.IsStopped;)
        {
            await parts.Context.DelayAsync(CheckpointMs);
            if (!hasMoved)
            {
                continue;
            }

            var (complete, stored) = (positions.ToArray(), EngineContext.NewSignal());
            foreach (var session in changed.Select(static entry => entry.Session).OfType<CoordinatedSession>().Distinct())
            {
                writer.DecideLater(() => SaveUnlessEnded(session));
            }

            foreach (var group in changed.Select(static entry => entry.Group).OfType<SharedGroup>())
            {
                writer.DecideLater(group.Save);
            }

            (changed, hasMoved) = ([], false);
            writer.DecideLater(() =>
            {
                writer.Changes.Put(StateKeys.Indexed, complete, MqttJson.Default.Int64Array);
                writer.OnceStored(stored.SetResult);
            });
            await stored.Task;
        }
    }

    private void SaveUnlessEnded(CoordinatedSession session)
    {
        if (!session.IsEnded)
        {
            session.SaveProgress(parts.Writer.Changes);
        }
    }

    private bool IsBehind(int stream) =>
        positions[stream] < Math.Min(Tail.PositionOf(stream), Tail.Streams.ElementAtOrDefault(stream)?.End ?? long.MaxValue);

    private async Task CatchUpAsync(int stream)
    {
        while (!parts.Writer.IsStopped && IsBehind(stream))
        {
            if (await parts.Store.Reader.Cache.ReadAsync(new(stream, positions[stream])) is var block && IsBehind(stream))
            {
                Apply(stream, block);
            }
        }

        catchingUp.Remove(stream);
    }

    private void Match(MqttMessage message)
    {
        CoordinatedSession? full = null;
        foreach (var matching in entries.Match(message.Topic))
        {
            foreach (var entry in matching)
            {
                if (entry.Session is not { } session ? entry.Group!.Add(message) : Add(session, entry.Subscription!))
                {
                    changed.Add(entry);
                }
            }
        }

        bool Add(CoordinatedSession session, MqttSubscription subscription)
        {
            var position = message.Position;
            if (message.Qos == 0 || subscription.Qos == 0 || position.IsBefore(subscription.Since)
                || position.IsBefore(session.Progress.Next))
            {
                return false;
            }

            if (session.Backlog.Count >= parts.Context.Options.MaxQueuedMessages && !session.Backlog.Reaches(position))
            {
                // A connected session's node counts its drops, and needs a range in which its own messages can be found again.
                if (session.Holder is not null)
                {
                    session.Backlog.Add(new BacklogRange(position.Stream, position.Offset, position.Offset + 1, 0));
                    return true;
                }

                parts.Context.Counters.Drop(MessageDrop.QueueFull, full == session ? 0 : 1);
                full = session;
                return false;
            }

            session.Backlog.Add(position);
            return true;
        }
    }

    /// <summary>A session's own subscription, or a shared one.</summary>
    private sealed class IndexEntry(CoordinatedSession? session, SharedGroup? group)
    {
        public CoordinatedSession? Session => session;

        public SharedGroup? Group => group;

        public MqttSubscription? Subscription { get; set; }
    }
}
