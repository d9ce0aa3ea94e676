using ActorBroker.Model.Services;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.WorkQueues;

/// <summary>
/// Reads a delay queue, which all users share, to find what each user stores there, and to drop the messages of deleted exchanges long
/// before they are due. It reads each record once, and again after one of the exchanges is deleted.
/// </summary>
internal sealed class DelayCensus(HostServices services, QueueMailbox mailbox, ILeaderLog log, QueueCore core)
{
    /// <summary>The messages of lower levels leave within 16 seconds.</summary>
    public const int MinLevel = 15;

    /// <summary>The size of a read. A user's bytes count until the whole block of about this size has left.</summary>
    private const int BlockBytes = 256 * 1024;

    private const int CheckMs = 1000;

    /// <summary>How long an exchange must be missing. One that is declared again in time gets its messages.</summary>
    private const int GraceMs = 3000;

    private readonly Queue<Block> blocks = [];
    private readonly Dictionary<string, long> totals = [];

    /// <summary>The exchanges of the messages, each with the time at which it was last known to exist.</summary>
    private readonly Dictionary<EntityName, long> exchanges = [];
    private HashSet<EntityName> deleted = [];
    private Block? last;
    private long position;
    private long checkedMs;

    /// <summary>Gets the bytes by principal. The dictionary is replaced, so any thread may read it.</summary>
    public IReadOnlyDictionary<string, long>? StoredBytes { get; private set; }

    public void Advance(long nowMs)
    {
        var isDue = Math.Abs(nowMs - checkedMs) >= CheckMs;
        if (isDue)
        {
            checkedMs = nowMs;
            FindDeleted(nowMs);
        }

        position = Math.Max(position, core.StartOffset);
        if (position < core.CountedEnd)
        {
            ReadNext(nowMs);
            mailbox.Post();
        }

        var head = core.Head?.Offset ?? core.Window.LoadedEnd;
        while (blocks.TryPeek(out var first) && first.End <= head)
        {
            Subtract(blocks.Dequeue());
        }

        if (isDue)
        {
            StoredBytes = totals.Count == 0 ? null : new Dictionary<string, long>(totals);
        }

        mailbox.WakeAt(core.ReadyCount > 0 || StoredBytes is not null ? checkedMs + CheckMs : long.MaxValue, nowMs);
    }

    private bool IsMissing(EntityName exchange) => services.Topology.IsCurrent && services.Topology.State.FindExchange(exchange) is null;

    private void FindDeleted(long nowMs)
    {
        foreach (var exchange in exchanges.Keys.Where(exchange => !IsMissing(exchange)).ToList())
        {
            exchanges[exchange] = nowMs;
        }

        if (position < core.CountedEnd && deleted.Count > 0)
        {
            return;
        }

        deleted = [.. exchanges.Where(one => nowMs - one.Value >= GraceMs).Select(static one => one.Key)];
        foreach (var exchange in deleted)
        {
            QueueTrace.DelaysDropped(services.Logger, exchange.AsExchange);
            exchanges.Remove(exchange);
            blocks.Clear();
            totals.Clear();
            position = 0;
        }
    }

    private void ReadNext(long nowMs)
    {
        var messages = MessageDecoder.Decode(log.Read(position, BlockBytes, out var next).Span, position, "");
        position = next > position ? Math.Min(next, core.CountedEnd) : throw new IOException($"no records at offset {position}");
        var ready = core.Ready.Select(static entry => entry.Offset).ToHashSet();
        HashSet<long> dropped = [];
        foreach (var (facts, message) in messages)
        {
            var isInTail = core.Window.IsInTail(core.Window.LevelOf(facts.Priority), facts);
            if (message.Schedule is not { } schedule || !(isInTail || ready.Contains(facts.Offset)))
            {
                continue;
            }

            var exchange = new EntityName(schedule.VirtualHost, schedule.Exchange);
            if (!deleted.Contains(exchange) || !IsMissing(exchange))
            {
                exchanges.TryAdd(exchange, nowMs);
                Add(schedule.User, message.Footprint, facts.Offset);
            }
            else if (!isInTail)
            {
                dropped.Add(facts.Offset);
            }
            else if (!core.Window.TryFinishInTail(facts))
            {
                Add(schedule.User, message.Footprint, facts.Offset);
            }
        }

        if (dropped.Count > 0)
        {
            core.Purge(dropped);
        }
    }

    private void Add(StoredUser? user, int bytes, long offset)
    {
        if (user is null)
        {
            return;
        }

        if (blocks.Count == 0 || last!.Bytes >= BlockBytes)
        {
            last = new();
            blocks.Enqueue(last);
        }

        last.End = offset + 1;
        last.Bytes += bytes;
        last.Users[user.Principal] = last.Users.GetValueOrDefault(user.Principal) + bytes;
        totals[user.Principal] = totals.GetValueOrDefault(user.Principal) + bytes;
    }

    private void Subtract(Block block)
    {
        foreach (var (principal, bytes) in block.Users)
        {
            totals[principal] -= bytes;
            if (totals[principal] == 0)
            {
                totals.Remove(principal);
            }
        }
    }

    private sealed class Block
    {
        public long End { get; set; }

        public long Bytes { get; set; }

        public Dictionary<string, long> Users { get; } = [];
    }
}
