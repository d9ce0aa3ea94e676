using ActorBroker.Coordination.Sharing;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.Sharing;

/// <summary>A share partition as simple as can be: one entry for each record. It follows what the real one gives out, and demands that it may.</summary>
internal sealed class SharePartitionModel(SharePartitionSettings settings)
{
    private readonly SortedDictionary<long, Entry> entries = [];

    /// <summary>What a coordinator of the group's state would know.</summary>
    private readonly SortedDictionary<long, (DeliveryState State, short Count)> stored = [];

    public long StoredStart { get; private set; }

    public IReadOnlyDictionary<long, Entry> Entries => entries;

    public sealed class Entry
    {
        public DeliveryState State { get; set; }

        public short Count { get; set; }

        public string? Owner { get; set; }

        public MonotonicTime Until { get; set; }

        public DeliveryState? Next { get; set; }

        public bool IsWriting { get; set; }

        public bool IsScheduled { get; set; }

        public byte Priority { get; set; }
    }

    public void OnAcquired(string member, IReadOnlyList<AcquiredRecords> acquired, MonotonicTime now)
    {
        foreach (var records in acquired)
        {
            for (var offset = records.First.Value; offset <= records.Last.Value; offset++)
            {
                if (!entries.TryGetValue(offset, out var entry))
                {
                    entries.Add(offset, entry = new Entry());
                }

                Assert.Equal(DeliveryState.Available, entry.State);
                Assert.True(entry.Until <= now, $"{offset} is delivered before its time");
                Assert.Equal(entry.Count + 1, records.DeliveryCount);
                Assert.InRange(records.DeliveryCount, 1, settings.DeliveryCountLimit);
                (entry.State, entry.Owner, entry.Until) = (DeliveryState.Acquired, member, now + settings.LockDurationMs);
                entry.Count++;
            }
        }
    }

    /// <summary>Nobody has been given any of these records with the headers that count.</summary>
    public void OnScheduled(ScheduledRecords records)
    {
        for (var offset = records.First.Value; offset <= records.Last.Value; offset++)
        {
            if (!entries.TryGetValue(offset, out var entry))
            {
                entries.Add(offset, entry = new Entry());
            }

            if (entry.State == DeliveryState.Available)
            {
                entry.State = records.IsPassedOver ? DeliveryState.Archived : DeliveryState.Available;
                (entry.IsScheduled, entry.Priority, entry.Until) = (true, records.Priority, MonotonicTime.Max(entry.Until, records.NotBefore));
            }
        }
    }

    /// <summary>The highest priority of the records that somebody may have.</summary>
    public byte HighestPriority(MonotonicTime now) => entries.Values.Where(entry => entry is { State: DeliveryState.Available, IsScheduled: true } && entry.Until <= now).Select(static entry => entry.Priority).DefaultIfEmpty().Max();

    public bool MayAcknowledge(string member, long offset) => entries.TryGetValue(offset, out var entry) && entry is { State: DeliveryState.Acquired, Next: null } && entry.Owner == member;

    public void OnAcknowledged(long offset, AcknowledgeType type, MonotonicTime now)
    {
        var entry = entries[offset];
        if (type == AcknowledgeType.Renew)
        {
            entry.Until = now + settings.LockDurationMs;
            return;
        }

        entry.Next = type switch
        {
            AcknowledgeType.Accept => DeliveryState.Acknowledged,
            AcknowledgeType.Release => Released(entry),
            AcknowledgeType.Reject => GivenUp,
            _ => DeliveryState.Archived,
        };
    }

    public void ReleaseWhere(Func<Entry, bool> isGone, MonotonicTime now)
    {
        foreach (var entry in entries.Values.Where(entry => entry is { State: DeliveryState.Acquired, Next: null } && isGone(entry)))
        {
            (entry.State, entry.Owner, entry.Until) = (Released(entry), null, now + BackoffOf(entry));
        }
    }

    /// <summary>Dead letters reach their topic: it is stored that nobody gets them any more.</summary>
    public void OnArchived(DeadLetters letters, Offset last)
    {
        for (var offset = letters.First.Value; offset <= letters.Last.Value; offset++)
        {
            Assert.Equal((DeliveryState.Archiving, letters.DeliveryCount), (entries[offset].State, entries[offset].Count));
            Assert.Equal(DeliveryState.Archiving, stored[offset].State);
            entries[offset].State = offset <= last.Value ? DeliveryState.Archived : DeliveryState.Archiving;
        }
    }

    public void OnWriteBegun(ShareStateChange change)
    {
        foreach (var entry in entries.Values.Where(static entry => entry.Next is not null))
        {
            entry.IsWriting = true;
        }

        foreach (var batch in change.Batches)
        {
            Assert.NotEqual(DeliveryState.Acquired, batch.State);
        }
    }

    public void OnWriteEnded(ShareStateChange change, bool isWritten, MonotonicTime now)
    {
        foreach (var entry in entries.Values.Where(static entry => entry.IsWriting))
        {
            (entry.State, entry.Owner, entry.Until) = isWritten ? (entry.Next!.Value, null, now + BackoffOf(entry)) : (entry.State, entry.Owner, entry.Until);
            (entry.Next, entry.IsWriting) = (null, false);
        }

        if (isWritten)
        {
            Store(change);
        }
    }

    /// <summary>The next leader knows what is stored.</summary>
    public SharePartition Restart(MonotonicTime now)
    {
        entries.Clear();
        foreach (var (offset, (state, count)) in stored)
        {
            var entry = new Entry { State = state, Count = count };
            entry.Until = now + BackoffOf(entry);
            entries.Add(offset, entry);
        }

        return new SharePartition(new Offset(StoredStart), stored.Select(static record => new StateBatch(new Offset(record.Key), new Offset(record.Key), record.Value.State, record.Value.Count)), settings, now);
    }

    /// <summary>Whether the real one knows the same of every record.</summary>
    public void Compare(SharePartition partition)
    {
        var next = partition.StartOffset;
        foreach (var range in partition.Records)
        {
            Assert.Equal(next, range.First);
            Assert.True(range.First <= range.Last);
            next = range.Last + 1;
            for (var offset = range.First.Value; offset <= range.Last.Value; offset++)
            {
                var (state, count) = entries.TryGetValue(offset, out var entry) ? (entry.State, entry.Count) : (DeliveryState.Available, (short)0);
                if (range.State == DeliveryState.Archived && state == DeliveryState.Available)
                {
                    // Aborted or missing in the log.
                    entries[offset] = new Entry { State = DeliveryState.Archived, Count = range.DeliveryCount };
                    continue;
                }

                Assert.True(state == range.State && count == range.DeliveryCount, $"{offset} is {range.State} for the {range.DeliveryCount}th time, and should be {state} for the {count}th");
            }
        }

        Assert.Equal(next, partition.EndOffset);
        Assert.All(entries.Where(entry => entry.Key < partition.StartOffset.Value), static entry => Assert.True(entry.Value.State.IsFinal(), $"{entry.Key} was forgotten as {entry.Value.State}"));
    }

    private void Store(ShareStateChange change)
    {
        foreach (var batch in change.Batches)
        {
            for (var offset = batch.First.Value; offset <= batch.Last.Value; offset++)
            {
                stored[offset] = (batch.State, batch.DeliveryCount);
            }
        }

        Assert.True(change.StartOffset.Value >= StoredStart);
        StoredStart = change.StartOffset.Value;
        foreach (var offset in stored.Keys.Where(offset => offset < StoredStart).ToList())
        {
            stored.Remove(offset);
        }
    }

    /// <summary>0.3 s, 0.6 s, and then always 0.9 s.</summary>
    private int BackoffOf(Entry entry) => settings.RedeliveryBackoffMs == 0 ? 0 : Math.Min(entry.Count, (short)3) * 300;

    private DeliveryState GivenUp => settings.KeepsDeadLetters ? DeliveryState.Archiving : DeliveryState.Archived;

    private DeliveryState Released(Entry entry) => entry.Count >= settings.DeliveryCountLimit ? GivenUp : DeliveryState.Available;
}
