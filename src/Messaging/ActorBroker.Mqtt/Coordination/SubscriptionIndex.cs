using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Topics;

namespace ActorBroker.Mqtt.Coordination;

/// <summary>Matches every record against the stored subscriptions, and notes in each backlog where its messages are.</summary>
/// <remarks>
/// It includes the sessions that are connected, whose nodes may fail. A checkpoint stores the changed backlogs, and the
/// offsets from which the next coordinator must match again. It is due when that would be more work than the checkpoint.
/// </remarks>
internal sealed class SubscriptionIndex(CoordinatorParts parts)
{
    private const int CheckpointMs = 5000;

    /// <summary>The size up to which a checkpoint is always written.</summary>
    private const int SmallCheckpointBytes = 256;

    /// <summary>How many bytes of a checkpoint each record pays for, apart from half its size, and how many each match does.</summary>
    private const int RecordCredit = 32;
    private const int MatchCredit = 2;

    private readonly FilterIndex<IndexEntry> entries = new();
    private readonly Dictionary<(CoordinatedSession, string), IndexEntry> own = [];
    private readonly Dictionary<string, IndexEntry> groups = [];
    private readonly HashSet<int> catchingUp = [];

    /// <summary>The backlogs that may have messages with an expiry.</summary>
    private readonly HashSet<IndexedBacklog> expiring = [];
    private HashSet<IndexedBacklog> changed = [];
    private long credit;
    private long[] positions = [];
    private bool hasMoved;

    public IEnumerable<SharedGroup> Groups => groups.Values.Select(static entry => entry.Group!);

    public bool IsCurrent => positions.Index().All(one => !IsBehind(one.Index));

    /// <summary>Gets how often a backlog has lost expired messages.</summary>
    public long Expirations { get; private set; }

    private MessageTail Tail => parts.Store.Tail;

    public long[] Snapshot() => [.. positions];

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

    /// <summary>Returns what a node needs to resume a session. The node's tail reads no copies, so the ranges must cover them.</summary>
    public (BacklogRange[]? Ranges, long[] Ends) HandOver(CoordinatedSession session)
    {
        var ends = EndsOf(session);
        List<BacklogRange> ranges = [.. session.Backlog.Ranges];
        for (var stream = 0; stream < ends.Length; stream++)
        {
            if (parts.Copies.EndOf(stream) is var copied && copied > ends[stream])
            {
                ranges.Add(new(stream, ends[stream], copied, 0));
                ends[stream] = copied;
            }
        }

        return (ranges is [] ? null : [.. ranges], ends);
    }

    /// <summary>Adds or replaces subscriptions.</summary>
    /// <param name="records">The session topic's records while the coordinator is loading; null afterwards.</param>
    public void Add(CoordinatedSession session, MqttSubscription[] subscriptions, Dictionary<string, byte[]>? records = null)
    {
        foreach (var versions in subscriptions.GroupBy(static one => one.Filter))
        {
            if (TopicFilters.IsShared(versions.Key))
            {
                Join(session, versions.Last(), records);
                continue;
            }

            if (!own.TryGetValue((session, versions.Key), out var entry))
            {
                entries.Add(versions.Key, entry = own[(session, versions.Key)] = new(session));
            }

            entry.Versions = [.. versions];
        }
    }

    /// <summary>Returns whether a backlog needs a copy of a message.</summary>
    public bool IsWaiting(MqttMessage message) => entries.Match(message.Topic).Exists(matching => matching.Any(entry =>
        entry.Owner.Backlog.NeedsCopy(message.Position) && entry.Accepts(message)
        && (entry.Session?.FullFrom is not { } full || message.Position.IsBefore(full))));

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
            group.End();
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
        var isNew = block.End > parts.Copies.EndOf(stream);
        counters.Drop(MessageDrop.InvalidKey, isNew ? block.InvalidKeys : 0);
        counters.Drop(MessageDrop.Retention, block.IsGone && entries.Count > 0 ? block.End - positions[stream] : 0);
        counters.OmittedHeaders += isNew ? block.OmittedHeaders : 0;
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
            if (entry.Owner.Backlog.TrimBelow(stream, start) is > 0 and var lost)
            {
                parts.Context.Counters.Drop(MessageDrop.Retention, lost);
                hasMoved |= changed.Add(entry.Owner);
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
        expiring.UnionWith(own.Values.Concat(groups.Values).Select(static entry => entry.Owner));
        for (var writer = parts.Writer; !writer.IsStopped;)
        {
            await parts.Context.DelayAsync(CheckpointMs);
            expiring.RemoveWhere(static owner => owner.IsEnded || owner.Backlog.Ranges.All(static range => range.ExpiresMs == 0));
            expiring.ToList().ForEach(RemoveExpired);
            changed.RemoveWhere(static owner => owner.IsEnded);
            if (!hasMoved || (parts.Context.IsUpgraded && changed.Sum(static one => one.RecordBytes) > credit + SmallCheckpointBytes))
            {
                continue;
            }

            var (complete, stored) = (positions.ToArray(), EngineContext.NewSignal());
            foreach (var owner in changed)
            {
                writer.DecideLater(() => owner.SaveBacklog(parts));
            }

            (changed, hasMoved) = ([], false);
            credit = 0;
            writer.DecideLater(() =>
            {
                writer.Changes.Put(StateKeys.Indexed, complete, MqttJson.Default.Int64Array);
                writer.OnceStored(stored.SetResult);
            });
            await stored.Task;
        }
    }

    private void Join(CoordinatedSession session, MqttSubscription subscription, Dictionary<string, byte[]>? records)
    {
        var filter = subscription.Filter;
        var (group, isNew) = (FindGroup(filter), !groups.ContainsKey(filter));
        if (group is null)
        {
            // An earlier group with this filter may have delivered the records that the next coordinator matches again.
            var since = positions.Select((offset, stream) => Math.Max(offset, subscription.Since?.ElementAtOrDefault(stream) ?? 0));
            group = new(parts, filter, [.. since], records ?? []);
            entries.Add(group.Pattern, groups[filter] = new(group));
        }

        group.Members[session] = subscription;
        group.Schedule();
        if (isNew && records is null)
        {
            group.SaveProgress();
        }
    }

    private bool IsBehind(int stream) => positions[stream] < parts.Copies.EndOf(stream)
        || positions[stream] < Math.Min(Tail.PositionOf(stream), Tail.Streams.ElementAtOrDefault(stream)?.End ?? long.MaxValue);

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
        // An earlier coordinator has counted the drops among these records, and their QoS 0 is outdated.
        var isReplay = message.Position.Offset < parts.Copies.EndOf(message.Position.Stream);
        credit += RecordCredit + (message.Size / 2);
        if (message.Qos == 0 && (isReplay || groups.Count == 0))
        {
            return;
        }

        foreach (var matching in entries.Match(message.Topic))
        {
            credit += MatchCredit * matching.Count;
            foreach (var entry in matching)
            {
                if (entry.Accepts(message) && !entry.Owner.HasSeen(message.Position) && !TryAdd(entry, message))
                {
                    Drop(entry.Owner, message.Position);
                    parts.Context.Counters.Drop(MessageDrop.QueueFull, isReplay ? 0 : 1);
                }
            }
        }
    }

    /// <summary>Frees the room and the copies of expired messages. A connected session's node does that itself.</summary>
    private void RemoveExpired(IndexedBacklog owner)
    {
        if (owner is not CoordinatedSession { Holder: not null }
            && owner.Backlog.RemoveExpired(parts.Context.ExpiryNowMs) is > 0 and var count)
        {
            parts.Context.Counters.Drop(MessageDrop.Expired, count);
            changed.Add(owner);
            hasMoved = true;
            Expirations++;
        }
    }

    private void Drop(IndexedBacklog owner, StreamOffset position)
    {
        // A replay reads the streams in another order, and would choose other messages for a backlog that has become full.
        owner.Drop(position);
        if (changed.Remove(owner))
        {
            parts.Writer.DecideLater(() => owner.SaveBacklog(parts));
        }
    }

    private bool TryAdd(IndexEntry entry, MqttMessage message)
    {
        var (backlog, position) = (entry.Owner.Backlog, message.Position);
        if (backlog.IsFull(parts.Context.Options) && expiring.Contains(entry.Owner))
        {
            RemoveExpired(entry.Owner);
        }

        if (!backlog.IsFull(parts.Context.Options))
        {
            var expiresMs = message.ExpirySeconds is { } seconds ? message.TimestampMs + (1000L * Math.Max(1, seconds)) : 0;
            backlog.Add(position, message.Size, parts.Context.Options.MaxCopiedBytes, expiresMs);
            if (expiresMs > 0)
            {
                expiring.Add(entry.Owner);
            }
        }
        else if (entry.Session is { Holder: not null } session)
        {
            // A connected session's node counts its drops, and needs a range in which its own messages can be found again.
            session.FullFrom ??= [.. positions.Select((_, stream) => backlog.EndOf(stream))];
            backlog.Add(new BacklogRange(position.Stream, position.Offset, position.Offset + 1, 0));
        }
        else
        {
            return false;
        }

        if (entry.Group is { } group)
        {
            parts.Store.Reader.Cache.KeepNewest();
            group.Schedule();
        }

        changed.Add(entry.Owner);
        return true;
    }

    /// <summary>A session's own filter, or a shared one.</summary>
    private sealed class IndexEntry(IndexedBacklog owner)
    {
        public IndexedBacklog Owner => owner;

        public CoordinatedSession? Session => owner as CoordinatedSession;

        public SharedGroup? Group => owner as SharedGroup;

        /// <summary>Gets or sets the session's subscription, and the earlier ones with its filter that still have messages.</summary>
        public MqttSubscription[] Versions { get; set; } = [];

        public bool Accepts(MqttMessage message)
        {
            foreach (var subscription in Versions)
            {
                if (Session!.Accepts(subscription, message))
                {
                    return !message.Position.IsBefore(Session.Progress.Next);
                }
            }

            return Group?.Accepts(message) == true;
        }
    }
}
