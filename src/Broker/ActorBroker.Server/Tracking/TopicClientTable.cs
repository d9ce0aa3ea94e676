using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorBroker.Model.Figures;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Tracking;

/// <summary>The clients that have recently written to or read from each topic on this node. This class is thread-safe.</summary>
/// <remarks>Recording the traffic of a known client takes no lock and allocates nothing.</remarks>
/// <param name="maxEntries">The limit for all combinations of client, topic and direction.</param>
internal sealed class TopicClientTable(int maxEntries, TimeProvider time)
{
    /// <summary>The time after which an idle client is removed.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromMinutes(15);

    /// <summary>The shortest time over which a rate is averaged, so that a new client's first batch does not inflate it.</summary>
    private const double MinWindowSeconds = 2;

    /// <summary>Just under the usual time between sweeps. A node sweeps more often in its first minute.</summary>
    private static readonly TimeSpan MinWindowStep = TimeSpan.FromSeconds(9);

    private const long Never = long.MinValue;

    private readonly ConcurrentDictionary<Key, Entry> entries = new();
    private readonly Lock gate = new();
    private int count;
    private long droppedAt = Never;

    public bool IsEmpty => Volatile.Read(ref count) == 0;

    /// <summary>Records a write or a read. The node's own connections are ignored.</summary>
    /// <param name="traffic">Identifies the topic. A recreated topic has another instance.</param>
    public void Record(
        ConnectionInfo connection, string? clientId, string topic, TopicTraffic traffic, bool isWrite, int bytes, int records,
        string? shareGroup = null)
    {
        if (connection.IsNode)
        {
            return;
        }

        var key = new Key(ClientLabel.Of(connection, clientId), traffic, isWrite, shareGroup is null ? null : AclText.Short(shareGroup));
        var now = time.GetTimestamp();
        if (!entries.TryGetValue(key, out var entry) && (entry = TryAdd(key, topic, now)) is null)
        {
            return;
        }

        Interlocked.Add(ref entry.Bytes, bytes);
        Interlocked.Add(ref entry.Records, records);
        Volatile.Write(ref entry.ActiveAt, now);
    }

    /// <summary>Starts the next window of the rates, and removes idle clients and those of topics that have left the node.</summary>
    /// <remarks>A full table also loses its least recent quarter, so that clients with random ids cannot keep others out.</remarks>
    public void Sweep(Func<TopicTraffic, bool> isPresent)
    {
        lock (gate)
        {
            var now = time.GetTimestamp();
            foreach (var (key, entry) in entries)
            {
                if (time.GetElapsedTime(entry.NextWindowStart.At, now) >= MinWindowStep)
                {
                    (entry.WindowStart, entry.NextWindowStart) = (entry.NextWindowStart, entry.Read(now));
                }

                if (!isPresent(key.Topic) || time.GetElapsedTime(Volatile.Read(ref entry.ActiveAt), now) > Retention)
                {
                    Remove(key);
                }
            }

            if (Volatile.Read(ref count) >= maxEntries)
            {
                EvictLeastRecent(now);
            }
        }
    }

    /// <param name="topic">Null for all topics.</param>
    public TopicClientsReport Read(string? topic)
    {
        lock (gate)
        {
            var now = time.GetTimestamp();
            List<TopicClientFigures> clients = [];
            foreach (var ((client, _, isWrite, shareGroup), entry) in entries.Where(pair => topic is null || pair.Value.Topic == topic))
            {
                var (first, last) = (entry.WindowStart, entry.Read(now));
                var seconds = Math.Max(MinWindowSeconds, time.GetElapsedTime(first.At, now).TotalSeconds);
                var idleMs = (long)Math.Max(0, time.GetElapsedTime(Volatile.Read(ref entry.ActiveAt), now).TotalMilliseconds);
                clients.Add(new(
                    entry.Topic, isWrite, client.ClientId, client.Principal, client.Address, (last.Bytes - first.Bytes) / seconds,
                    (last.Records - first.Records) / seconds, idleMs, shareGroup));
            }

            var dropped = Volatile.Read(ref droppedAt);
            return new(clients, IsComplete: dropped == Never || time.GetElapsedTime(dropped) > Retention);
        }
    }

    private Entry? TryAdd(Key key, string topic, long now)
    {
        if (Interlocked.Increment(ref count) > maxEntries)
        {
            Interlocked.Decrement(ref count);
            Volatile.Write(ref droppedAt, now);
            return null;
        }

        var created = new Entry(topic, now);
        var entry = entries.GetOrAdd(key, created);
        if (entry != created)
        {
            Interlocked.Decrement(ref count);
        }

        return entry;
    }

    private void EvictLeastRecent(long now)
    {
        Volatile.Write(ref droppedAt, now);
        var oldestFirst = entries.ToArray().OrderBy(static pair => Volatile.Read(ref pair.Value.ActiveAt));
        foreach (var (key, _) in oldestFirst.Take((maxEntries + 3) / 4))
        {
            Remove(key);
        }
    }

    private void Remove(Key key)
    {
        if (entries.TryRemove(key, out _))
        {
            Interlocked.Decrement(ref count);
        }
    }

    private readonly record struct Key(ClientLabel Client, TopicTraffic Topic, bool IsWrite, string? ShareGroup)
    {
        public bool Equals(Key other) =>
            Topic == other.Topic && IsWrite == other.IsWrite && Client == other.Client && ShareGroup == other.ShareGroup;

        public override int GetHashCode() =>
            Client.GetHashCode() ^ RuntimeHelpers.GetHashCode(Topic)
                ^ (ShareGroup?.GetHashCode(StringComparison.Ordinal) ?? (IsWrite ? 1 : 0));
    }

    private readonly record struct Sample(long At, long Bytes, long Records);

    private sealed class Entry(string topic, long createdAt)
    {
        public long Bytes;
        public long Records;
        public long ActiveAt = createdAt;

        public string Topic => topic;

        /// <summary>Gets or sets the counters at the start of the window, which spans one to two steps.</summary>
        public Sample WindowStart { get; set; } = new(createdAt, 0, 0);

        public Sample NextWindowStart { get; set; } = new(createdAt, 0, 0);

        public Sample Read(long now) => new(now, Volatile.Read(ref Bytes), Volatile.Read(ref Records));
    }
}
