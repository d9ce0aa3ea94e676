using ActorBroker.Model;
using ActorBroker.Model.Budgets;
using ActorBroker.Records;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Producers;

/// <summary>The producers of one log: sequence windows, epochs and transactions. Used by the log's writer alone; empty logs and logs of
/// plain producers keep nothing.</summary>
internal sealed class ProducerTable
{
    /// <summary>The <c>transaction.version</c> from which on each transaction has an epoch of its own (KIP-890).</summary>
    private const short FirstVersionWithEpochs = 2;

    /// <summary>A log with at most this many producers forgets none early, however short of memory the node is.</summary>
    private const int MinKept = 256;

    /// <summary>Above the default <c>delivery.timeout.ms</c>, so that such an idle producer has no retry left.</summary>
    private const int IdleMs = 5 * 60 * 1000;

    private Dictionary<ProducerId, ProducerEntry>? producers;
    private MemoryLease? lease;

    /// <summary>The most entries while the node is short of memory; 0 while it is not.</summary>
    private int ceiling;

    /// <summary>The last write at an earlier time. The timestamps of batches are the clients', and say nothing about idleness.</summary>
    private (Offset LastWrite, long AtMs)? mark;

    /// <summary>Null as long as there was none. Any thread reads it.</summary>
    private volatile OpenTransactions? open;

    /// <summary>First and last offsets of ended transactions whose marker the high watermark has not passed.</summary>
    private SortedDictionary<Offset, Offset>? undecided;

    /// <summary>Gets or sets where the entries count; null for a temporary table, or after the log has closed.</summary>
    public ProducerMemory? Memory
    {
        get;
        set
        {
            lease?.Dispose();
            (field, lease) = (value, null);
        }
    }

    public int Count => producers?.Count ?? 0;

    public IEnumerable<KeyValuePair<ProducerId, ProducerEntry>> Entries => producers ?? [];

    /// <summary>The first offset of any transaction that is open, or ended by a marker that may still be lost; null when there is none.</summary>
    public Offset? FirstUnstableOffset
    {
        get
        {
            var first = open?.FirstOffset;
            if (undecided is { Count: > 0 } && (first is null || undecided.First().Key < first))
            {
                first = undecided.First().Key;
            }

            return first;
        }
    }

    public ProducerEntry? Find(ProducerId producerId) => producers?.GetValueOrDefault(producerId);

    /// <summary>Whether the producer has a transaction open in this epoch. Any thread.</summary>
    public bool HasTransaction(ProducerId producerId, ProducerEpoch epoch) => open?.Contains(producerId, epoch) == true;

    /// <summary>The open transaction with the smallest first offset; null when there is none. Any thread.</summary>
    public OpenTransaction? FindOldestTransaction() => open?.FindOldest();

    public void Clear()
    {
        producers = null;
        open = null;
        undecided = null;
        mark = null;
        Account();
    }

    /// <summary>Judges a batch that a producer sent. Only <see cref="AppendStatus.Appended"/> may be written.</summary>
    public AppendStatus Check(in BatchHeader header, out ProducerBatch duplicate)
    {
        duplicate = default;
        if (Find(header.ProducerId) is not { } entry)
        {
            return AppendStatus.Appended;
        }

        if (entry.FindDuplicate(header) is { } earlier)
        {
            duplicate = earlier;
            return AppendStatus.Duplicate;
        }
        if (header.ProducerEpoch < entry.Epoch)
        {
            return AppendStatus.InvalidProducerEpoch;
        }

        if (header.ProducerEpoch != entry.Epoch)
        {
            // A new epoch starts anew; an entry without epoch is one of which everything was deleted.
            if (header.BaseSequence != 0 && entry.Epoch != ProducerEpoch.None)
            {
                return AppendStatus.OutOfOrderSequence;
            }
        }
        else if (!Follows(entry.LastSequence, header.BaseSequence))
        {
            return AppendStatus.OutOfOrderSequence;
        }
        return entry.HasTransaction && !header.IsTransactional
            ? AppendStatus.InvalidTransactionState
            : AppendStatus.Appended;
    }

    /// <summary>Judges a batch that a coordinator writes for a producer: the coordinator answers for its order, and gives it no sequence.</summary>
    public AppendStatus CheckCoordinated(in BatchHeader header) =>
        Find(header.ProducerId) is { } entry && header.ProducerEpoch < entry.Epoch ? AppendStatus.InvalidProducerEpoch : AppendStatus.Appended;

    /// <summary>Judges a transaction marker that a coordinator sent.</summary>
    /// <param name="transactionVersion">The producer's, see <see cref="AppendRequest.TransactionVersion"/>.</param>
    public AppendStatus CheckMarker(in BatchHeader header, TransactionMarker marker, short transactionVersion)
    {
        if (Find(header.ProducerId) is not { } entry)
        {
            return AppendStatus.Appended;
        }

        if (!MayEnd(entry, header.ProducerEpoch, transactionVersion))
        {
            return AppendStatus.InvalidProducerEpoch;
        }

        return marker.CoordinatorEpoch < entry.CoordinatorEpoch ? AppendStatus.TransactionCoordinatorFenced : AppendStatus.Appended;
    }

    /// <summary>Notes a written batch of a producer; <see cref="BatchHeader.BaseOffset"/> is final.</summary>
    public void Apply(in BatchHeader header)
    {
        var entry = GetOrAdd(header.ProducerId);
        var isOpen = entry.HasTransaction && entry.Epoch == header.ProducerEpoch;
        entry.MoveToEpoch(header.ProducerEpoch);
        entry.Add(new ProducerBatch(header.LastSequence, header.LastOffset, header.LastOffsetDelta, header.MaxTimestamp));
        if (header.IsTransactional && !isOpen)
        {
            entry.TransactionFirstOffset = entry.HasTransaction ? entry.TransactionFirstOffset : header.BaseOffset;
            NoteOpen(header.ProducerId, entry);
        }
    }

    /// <summary>Notes a written marker. Returns the aborted transaction when there was one.</summary>
    public AbortedTransaction? ApplyMarker(in BatchHeader header, TransactionMarker marker)
    {
        var entry = GetOrAdd(header.ProducerId);
        entry.MoveToEpoch(header.ProducerEpoch);
        entry.CoordinatorEpoch = marker.CoordinatorEpoch;
        entry.LastWriteOffset = header.BaseOffset;
        entry.LastTimestamp = header.MaxTimestamp;
        if (!entry.HasTransaction)
        {
            return null;
        }

        var first = entry.TransactionFirstOffset;
        entry.TransactionFirstOffset = Offset.Unknown;
        open!.Remove(header.ProducerId);
        var last = header.BaseOffset;
        var stable = open.FirstOffset ?? last + 1;
        // Before the marker is replicated it may still be lost: the transaction holds the last stable offset until then.
        (undecided ??= [])[first] = last;
        return marker.IsCommit ? null : new AbortedTransaction(header.ProducerId, first, last, stable);
    }

    /// <summary>Forgets ended transactions whose marker is below the high watermark.</summary>
    public void OnHighWatermark(Offset highWatermark)
    {
        if (undecided is not { Count: > 0 })
        {
            return;
        }

        List<Offset>? decided = null;
        foreach (var (first, last) in undecided)
        {
            if (last < highWatermark)
            {
                (decided ??= []).Add(first);
            }
        }
        if (decided is null)
        {
            return;
        }

        foreach (var first in decided)
        {
            undecided.Remove(first);
        }
    }

    /// <summary>Forgets producers that have been silent for so long and have no open transaction.</summary>
    public void RemoveExpired(long nowMs, long expirationMs)
    {
        if (producers is null)
        {
            return;
        }

        ForgetIdleIfShort(nowMs);
        List<ProducerId>? expired = null;
        foreach (var (id, entry) in producers)
        {
            if (!entry.HasTransaction && nowMs - entry.LastTimestamp >= expirationMs)
            {
                (expired ??= []).Add(id);
            }
        }
        if (expired is null)
        {
            return;
        }

        foreach (var id in expired)
        {
            producers.Remove(id);
        }

        if (producers.Count == 0)
        {
            producers = null;
        }

        Account();
    }

    public void RemoveAllWithoutTransaction()
    {
        producers = producers?.Where(static entry => entry.Value.HasTransaction).ToDictionary();
        Account();
    }

    /// <summary>Puts back an entry that a snapshot held.</summary>
    public void Restore(ProducerId producerId, ProducerEntry entry)
    {
        (producers ??= [])[producerId] = entry;
        Account();
        if (entry.HasTransaction)
        {
            NoteOpen(producerId, entry);
        }
    }

    /// <summary>Takes over which ended transactions are not replicated yet: snapshots do not tell.</summary>
    public void TakeUndecided(ProducerTable other) => undecided = other.undecided is { } theirs ? new SortedDictionary<Offset, Offset>(theirs) : null;

    /// <summary>
    /// Where each transaction has an epoch of its own, its marker has the next one, so that no late marker ends a later transaction. The same epoch again is the same marker again, or the last epoch that there is.
    /// </summary>
    private static bool MayEnd(ProducerEntry entry, ProducerEpoch epoch, short transactionVersion) =>
        transactionVersion < FirstVersionWithEpochs ? epoch >= entry.Epoch
        : epoch > entry.Epoch || (epoch == entry.Epoch && (!entry.HasTransaction || epoch.Value == short.MaxValue));

    private void NoteOpen(ProducerId producerId, ProducerEntry entry) =>
        (open ??= new OpenTransactions()).Set(new OpenTransaction(producerId, entry.Epoch, entry.TransactionFirstOffset));

    private static bool Follows(int last, int next) => next == (long)last + 1 || (next == 0 && last == int.MaxValue);

    private ProducerEntry GetOrAdd(ProducerId producerId)
    {
        if (Find(producerId) is { } known)
        {
            return known;
        }

        ForgetOldestIfShort();
        var entry = (producers ??= [])[producerId] = new();
        Account();
        return entry;
    }

    /// <summary>
    /// Keeps the table from growing by more than an eighth during a shortage, by forgetting the quarter that wrote first. A stable set of
    /// producers therefore does not suffer for a leak in another partition.
    /// </summary>
    private void ForgetOldestIfShort()
    {
        ceiling = Count <= MinKept || Memory is not { IsShort: true } ? 0 : ceiling > 0 ? ceiling : Count + (Count / 8);
        if (ceiling > 0 && Count >= ceiling)
        {
            var closed = producers!.Where(static one => !one.Value.HasTransaction);
            Forget(closed.OrderBy(static one => one.Value.LastWriteOffset).Take(Count / 4));

            // Open transactions cannot go, and must not be scanned again for each new producer.
            ceiling = Math.Max(ceiling, Count + (Count / 8));
        }
    }

    private void ForgetIdleIfShort(long nowMs)
    {
        if (Count <= MinKept || nowMs - mark?.AtMs < IdleMs)
        {
            return;
        }

        var lastWrite = producers!.Values.Max(static entry => entry.LastWriteOffset);
        if (mark is var (idleUpTo, _) && Memory is { IsShort: true })
        {
            Forget(producers.Where(one => !one.Value.HasTransaction && one.Value.LastWriteOffset <= idleUpTo));
            ceiling = 0;
        }

        mark = (lastWrite, nowMs);
    }

    private void Forget(IEnumerable<KeyValuePair<ProducerId, ProducerEntry>> entries)
    {
        var ids = entries.Select(static one => one.Key).ToList();
        ids.ForEach(id => producers!.Remove(id));
        Memory!.OnForgotten(ids.Count);
        Account();
    }

    private void Account()
    {
        lease ??= Count > 0 ? Memory?.Lease() : null;
        lease?.Set((long)Count * ProducerMemory.EntryBytes);
    }
}
