using ActorBroker.Model.Services;

namespace ActorBroker.Queues.Core;

/// <summary>A core whose progress is stored.</summary>
internal interface IProgressSource
{
    /// <summary>Gets the lowest offset that is not finished.</summary>
    long StartOffset { get; }

    /// <summary>Gets the lowest finished offset that the next leader must still be able to read.</summary>
    long RetainedOffset => long.MaxValue;

    /// <inheritdoc cref="QueueProgress.BeginWrite"/>
    ShareProgressState BeginWrite();
}

/// <summary>What a durable queue has stored about its messages, and the changes that it has yet to store. It does no I/O.</summary>
/// <remarks>
/// Below services.version 1, a queue reserves a fixed number of offsets as a range, and delivers only below its end. The next leader flags
/// every unfinished message in it. From then on, the checkpoint has the reservation, as in <see cref="DeliveryReservation"/>.
/// </remarks>
internal sealed class QueueProgress
{
    /// <summary>The delivery count of finished ranges. It wins every merge, and lets adjacent ranges join.</summary>
    private const short FinishedCount = short.MaxValue;

    private const short RejectedCount = FinishedCount - 3;
    private const short OverLimitCount = FinishedCount - 2;

    private const int ReservedAhead = 8192;

    /// <summary>Exceeds the writes that an earlier host in the same leader epoch can still have in flight.</summary>
    private const int SequenceGap = 1024;

    private readonly Dictionary<Guid, int> clients;
    private long sequence;

    /// <summary>The sequence of the first checkpoint that has the current clients.</summary>
    private long clientsSequence;
    private bool isCheckpointStale;
    private long flaggedBelow;
    private IReadOnlyList<ShareProgressRange> stored;
    private List<ShareProgressRange> changes = [];
    private long reservedBelow;
    private long requestedBelow;
    private long writingBelow;

    /// <param name="logEnd">The end of the log when this leader took over.</param>
    public QueueProgress(IReadOnlyList<ShareProgressRange> stored, long logEnd, QueueCheckpoint? inherited = null)
    {
        this.stored = stored;
        reservedBelow = requestedBelow = writingBelow = stored.Count == 0 ? 0 : stored[^1].Last + 1;
        flaggedBelow = Math.Min(reservedBelow, logEnd);
        Inherited = inherited;
        StoresCheckpoints = inherited is not null;
        UncertainEnd = inherited?.UncertainEnd ?? flaggedBelow;
        clients = new(inherited?.Clients ?? []);
        sequence = inherited?.Sequence + SequenceGap ?? 0;
    }

    /// <summary>Gets the previous leader's checkpoint, if it has stored one.</summary>
    public QueueCheckpoint? Inherited { get; }

    public int LeaderEpoch { get; init; }

    public bool StoresCheckpoints { get; private set; }

    /// <inheritdoc cref="QueueCheckpoint.UncertainEnd"/>
    public long UncertainEnd { get; private set; }

    /// <inheritdoc cref="QueueCheckpoint.Clients"/>
    public IReadOnlyDictionary<Guid, int> Clients => clients;

    public IEnumerable<ShareProgressRange> FinishedRanges => stored.Where(static range => range.IsFinished);

    public bool IsWriting { get; private set; }

    public bool HasChanges => changes.Count > 0 || IsUrgent || isCheckpointStale;

    /// <summary>Gets or sets whether the queue waits for the next write.</summary>
    public bool IsUrgent { get; set; }

    /// <summary>Gets or sets whether a write must succeed before the next delivery, to prove that this node is still the leader.</summary>
    /// <remarks>It is also true until a change of the clients is stored, so that the next leader knows whom to wait for.</remarks>
    public bool NeedsConfirmation { get => field || clientsSequence > sequence - (IsWriting ? 1 : 0); set; }

    /// <summary>Starts to store checkpoints, once all nodes can read them.</summary>
    public void EnableCheckpoints()
    {
        StoresCheckpoints = true;
        if (clients.Count > 0 || sequence > 0)
        {
            OnClientsChanged();
        }
    }

    public void AddClient(Guid client, int node)
    {
        if (clients.TryAdd(client, node))
        {
            OnClientsChanged();
        }
    }

    public void RemoveClient(Guid client)
    {
        if (clients.Remove(client))
        {
            OnClientsChanged();
        }
    }

    /// <summary>Requests a write, which is not urgent.</summary>
    public void MarkChanged() => isCheckpointStale = true;

    public bool IsFinished(long offset) => Find(offset).IsFinished;

    public bool IsReserved(long offset) => offset < reservedBelow;

    /// <summary>Reserves and flags the offsets that another cluster may have delivered. Call it before loading any entry.</summary>
    public void AssumeDelivered(long end)
    {
        flaggedBelow = Math.Max(flaggedBelow, end);
        UncertainEnd = Math.Max(UncertainEnd, end);
        if (end > requestedBelow)
        {
            changes.Add(new(requestedBelow, end - 1, IsFinished: false, 0));
            (requestedBelow, IsUrgent) = (end, true);
        }
    }

    /// <summary>Returns how often a message was returned to earlier leaders.</summary>
    public int ReturnsOf(long offset) => Find(offset).DeliveryCount;

    /// <summary>Drops the stored ranges once no offset below <paramref name="loadedEnd"/> is looked up again.</summary>
    public void Forget(long loadedEnd) => stored = loadedEnd >= flaggedBelow ? [] : stored;

    /// <summary>Renews the reservation before deliveries reach its end.</summary>
    public void Reserve(long loadedEnd)
    {
        if (loadedEnd + (ReservedAhead / 2) > requestedBelow)
        {
            changes.Add(new(requestedBelow, loadedEnd + ReservedAhead - 1, IsFinished: false, 0));
            (requestedBelow, IsUrgent) = (loadedEnd + ReservedAhead, true);
        }
    }

    /// <summary>Returns whether a message may leave the queue now. If not, a write is requested that will allow it.</summary>
    public bool MayHandOut(long offset, long loadedEnd)
    {
        Reserve(loadedEnd);
        return TryConfirm() && IsReserved(offset);
    }

    /// <summary>Returns whether no other leader can have accepted messages. If not, a write is requested that will prove it.</summary>
    public bool TryConfirm()
    {
        IsUrgent |= NeedsConfirmation && !IsWriting;
        return !NeedsConfirmation;
    }

    public void Finish(long first, long last)
    {
        if (changes is [.., { IsFinished: true } previous] && first <= previous.Last + 1 && last + 1 >= previous.First)
        {
            changes[^1] = previous with { First = Math.Min(first, previous.First), Last = Math.Max(last, previous.Last) };
        }
        else if (first <= last)
        {
            changes.Add(new(first, last, IsFinished: true, FinishedCount));
        }
    }

    public void Return(QueueEntry entry) => Return(entry.Offset, entry.Returns);

    public void Return(long offset, int returns) =>
        changes.Add(new(offset, offset, IsFinished: false, (short)(returns < RejectedCount ? returns : FinishedCount - 1)));

    /// <summary>Stores a rejection for which the checkpoint has no room.</summary>
    public void Reject(long offset, DeathReason reason)
    {
        if (StoresCheckpoints)
        {
            changes.Add(new(offset, offset, IsFinished: false, reason == DeathReason.Rejected ? RejectedCount : OverLimitCount));
        }
    }

    /// <summary>Returns the rejection that a stored delivery count stands for, or null.</summary>
    public static DeathReason? RejectionOf(int count) => count switch
    {
        RejectedCount => DeathReason.Rejected,
        OverLimitCount => DeathReason.DeliveryLimit,
        _ => null,
    };

    /// <summary>Returns the changes to write. Only one write may be in flight, and a failed write ends the queue's term.</summary>
    public ShareProgressState BeginWrite(long startOffset, int finishedCount, QueueCheckpoint? content = null)
    {
        var ranges = Flatten(
            changes.Where(range => range.Last >= startOffset).Select(range => range with { First = Math.Max(range.First, startOffset) }));
        (changes, writingBelow, IsUrgent) = ([], requestedBelow, false);
        IsWriting = true;
        isCheckpointStale = false;
        var checkpoint = (content ?? new()) with
        {
            Sequence = ++sequence,
            LeaderEpoch = LeaderEpoch,
            UncertainEnd = UncertainEnd,
            Clients = [.. clients],
        };
        return new(startOffset, finishedCount, ranges) { Checkpoint = StoresCheckpoints ? checkpoint.Encode() : null };
    }

    public void EndWrite()
    {
        reservedBelow = writingBelow;
        IsWriting = false;
    }

    private void OnClientsChanged()
    {
        if (StoresCheckpoints)
        {
            clientsSequence = sequence + 1;
            MarkChanged();
        }
    }

    /// <summary>Removes overlaps, which the coordinator would merge one at a time. The higher delivery count wins.</summary>
    private static List<ShareProgressRange> Flatten(IEnumerable<ShareProgressRange> ranges)
    {
        List<ShareProgressRange> flat = [];
        var upcoming = new Queue<ShareProgressRange>(ranges.OrderBy(static range => range.First));
        var open = new PriorityQueue<ShareProgressRange, int>();
        for (var at = long.MinValue; upcoming.Count + open.Count > 0;)
        {
            at = open.Count == 0 ? upcoming.Peek().First : at;
            while (upcoming.TryPeek(out var next) && next.First <= at)
            {
                open.Enqueue(upcoming.Dequeue(), -next.DeliveryCount);
            }

            var top = open.Peek();
            if (top.Last < at)
            {
                open.Dequeue();
                continue;
            }

            var last = upcoming.TryPeek(out var following) ? Math.Min(top.Last, following.First - 1) : top.Last;
            if (flat is [.., var previous] && previous.Last + 1 == at && previous.DeliveryCount == top.DeliveryCount)
            {
                flat[^1] = previous with { Last = last };
            }
            else
            {
                flat.Add(top with { First = at, Last = last });
            }

            at = last + 1;
        }

        return flat;
    }

    private ShareProgressRange Find(long offset)
    {
        for (var (low, high) = (0, offset < flaggedBelow ? stored.Count - 1 : -1); low <= high;)
        {
            var middle = (low + high) >>> 1;
            var range = stored[middle];
            if (offset >= range.First && offset <= range.Last)
            {
                return range;
            }

            (low, high) = offset < range.First ? (low, middle - 1) : (middle + 1, high);
        }

        return default;
    }
}
