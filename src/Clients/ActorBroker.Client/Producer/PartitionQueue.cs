using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.Client;

/// <summary>
/// The batches of one partition in the order of their records: those to be sent again, those in flight, those that wait, and the one that
/// is being filled. With idempotence a batch keeps its sequence number through all retries, and after a failure nothing new is sent until
/// everything in flight has come back; so neither doubles nor gaps can arise.
/// </summary>
internal sealed class PartitionQueue(TopicPartition partition, ProducerOptions options)
{
    private const int DefaultLingerMs = 5;

    private readonly Queue<ProducerBatch> waiting = [];
    private readonly List<ProducerBatch> inFlight = [];
    private readonly List<ProducerBatch> retries = [];
    private readonly BatchProperties properties = new() { Codec = options.Compression, CompressionLevel = options.CompressionLevel, IsTransactional = options.TransactionalId is not null };
    private readonly Lock gate = new();
    private readonly PartitionSequence sequence = new(isTransactional: options.TransactionalId is not null);

    /// <summary>Capped, so that a batch does not expire before its first attempt.</summary>
    private readonly int lingerMs = Math.Min(
        options.LingerMs ?? DefaultLingerMs, Math.Max(options.DeliveryTimeoutMs / 2, options.DeliveryTimeoutMs - options.RequestTimeoutMs));

    /// <summary>All batches whose results are not reported yet, including those that have left the other collections.</summary>
    private readonly HashSet<ProducerBatch> unreported = [];
    private ProducerBatch? open;
    private long appendedRecords;
    private bool mustResequence;
    private bool closed;

    public TopicPartition Partition => partition;

    /// <summary>Gets or sets the connection of the last batch. Only the thread that is sending uses it.</summary>
    public BrokerConnection? Connection
    {
        get;
        set
        {
            if (field != value)
            {
                lock (gate)
                {
                    sequence.Unconfirm();
                }
            }

            field = value;
        }
    }

    public bool HasInFlight
    {
        get
        {
            lock (gate)
            {
                return inFlight.Count > 0;
            }
        }
    }

    /// <summary>Adds a record; true when the sender has something to do at once.</summary>
    public bool Append(in ProducerRecord record, int recordBytes, Delivery delivery, long now)
    {
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(closed, typeof(KafkaProducer));
            var wake = false;
            if (open is not null && (open.IsSealed || IsStale(open, now) || !open.HasRoom(recordBytes, options.BatchSizeBytes)))
            {
                open.IsSealed = true;
                open = null;
                wake = true;
            }

            if (open is null)
            {
                open = new ProducerBatch(partition, properties, CapacityFor(recordBytes, isAwaited: delivery.Task is not null), now)
                {
                    Ordinal = appendedRecords,
                };
                waiting.Enqueue(open);
                unreported.Add(open);
                wake = true;
            }

            if (delivery.Task is not null && options.LingerMs is null && !open.IsAwaited)
            {
                open.IsAwaited = true;
                wake = true;
            }

            open.Append(record, recordBytes, delivery);
            appendedRecords++;
            return wake;
        }
    }

    /// <summary>Of a record that is awaited it is likely that it travels alone; the memory grows where that is not so.</summary>
    private int CapacityFor(int recordBytes, bool isAwaited) =>
        isAwaited ? RecordBatch.HeaderSize + recordBytes : Math.Min(Math.Max(options.BatchSizeBytes, recordBytes), 1 << 20);

    /// <summary>The next batch that may be sent now, or null; <paramref name="wakeAt"/> is lowered to the time when to ask again.</summary>
    public ProducerBatch? TryTake(long now, bool hurry, int bytesLeft, ProducerIdentity identity, ref long wakeAt)
    {
        lock (gate)
        {
            if (retries.Count > 0)
            {
                return TakeRetry(now, bytesLeft, identity, ref wakeAt);
            }

            if (inFlight.Count >= options.MaxInFlightRequestsPerConnection
                || !sequence.CanStamp(identity, hasInFlight: inFlight.Count > 0)
                || !waiting.TryPeek(out var batch))
            {
                return null;
            }

            var isDue = batch.IsSealed || hurry || (batch.IsAwaited && inFlight.Count == 0);
            var readyAt = isDue ? now : batch.CreatedAt + lingerMs;
            if (readyAt > now)
            {
                wakeAt = Math.Min(wakeAt, readyAt);
                return null;
            }

            batch.Build();
            if (batch.Size > bytesLeft)
            {
                batch.IsSealed = true;
                return null;
            }

            waiting.Dequeue();
            if (ReferenceEquals(batch, open))
            {
                open = null;
            }

            return Start(batch, identity, now);
        }
    }

    /// <summary>Ends a batch that is in flight and will not be sent again.</summary>
    public void Complete(ProducerBatch batch, bool isStored = false)
    {
        lock (gate)
        {
            inFlight.Remove(batch);
            sequence.Complete(batch, isStored);
        }
    }

    /// <summary>Stops tracking a batch whose results have been reported.</summary>
    public void Forget(ProducerBatch batch)
    {
        lock (gate)
        {
            unreported.Remove(batch);
        }
    }

    /// <inheritdoc cref="PartitionSequence.IsExhausted"/>
    public bool NeedsProducerId(ProducerIdentity identity)
    {
        lock (gate)
        {
            return sequence.IsExhausted(identity);
        }
    }

    /// <summary>Puts a batch that was in flight back, in the order of the records; false when it was abandoned meanwhile.</summary>
    /// <param name="resequence">
    /// Whether the leader rejected the sequence of the oldest batch. Then neither it nor a later batch is stored, and all
    /// of them get new sequences.
    /// </param>
    public bool TryRetry(ProducerBatch batch, long retryAt, bool resequence = false)
    {
        lock (gate)
        {
            if (batch.IsAbandoned)
            {
                return false;
            }

            mustResequence |= resequence;

            // If a failed batch explains the rejection, new sequences resolve it, and a backoff would only delay valid records.
            batch.RetryAt = resequence && sequence.HasGap ? 0 : retryAt;
            Requeue(batch, [batch]);
            return true;
        }
    }

    /// <summary>Replaces a batch in flight with two parts. Returns false if it cannot be split or was abandoned.</summary>
    public bool TrySplit(ProducerBatch batch, Func<Action<DeliveryReport>?, Action<DeliveryReport>?, bool>? stayTogether)
    {
        lock (gate)
        {
            if (batch.IsAbandoned || batch.FindSplit(stayTogether) is not (> 0 and var index))
            {
                return false;
            }

            var parts = batch.Split(properties, index);
            unreported.Remove(batch);
            unreported.UnionWith(parts);
            Requeue(batch, parts);
            return true;
        }
    }

    /// <summary>Whether an older batch is still undecided, which explains an out-of-order answer to this one.</summary>
    public bool HasOlder(ProducerBatch batch)
    {
        lock (gate)
        {
            return retries.Concat(inFlight).Any(other => other.Ordinal < batch.Ordinal);
        }
    }

    /// <summary>Removes batches that are older than the delivery timeout and not in flight.</summary>
    public List<ProducerBatch> TakeExpired(long now)
    {
        lock (gate)
        {
            var oldest = now - options.DeliveryTimeoutMs;
            var expired = retries.FindAll(batch => batch.CreatedAt <= oldest);
            retries.RemoveAll(batch => batch.CreatedAt <= oldest);
            expired.ForEach(batch => sequence.Complete(batch, isStored: false));
            while (waiting.TryPeek(out var batch) && batch.CreatedAt <= oldest)
            {
                expired.Add(waiting.Dequeue());
                if (ReferenceEquals(batch, open))
                {
                    open = null;
                }
            }

            return expired;
        }
    }

    /// <summary>Removes everything that is not in flight, at the end of the producer.</summary>
    public List<ProducerBatch> TakeAll()
    {
        lock (gate)
        {
            closed = true;
            return TakeUnsent();
        }
    }

    /// <summary>Removes everything that is not in flight, and lets nothing that is in flight be sent again.</summary>
    public List<ProducerBatch> Abandon()
    {
        lock (gate)
        {
            inFlight.ForEach(static batch => batch.IsAbandoned = true);
            return TakeUnsent();
        }
    }

    /// <summary>Seals what is there and returns what a flush has to wait for.</summary>
    public List<Task> SealAll()
    {
        lock (gate)
        {
            foreach (var batch in waiting)
            {
                batch.IsSealed = true;
            }

            return [.. unreported.Select(batch => batch.Done)];
        }
    }

    public bool IsEmpty
    {
        get
        {
            lock (gate)
            {
                return waiting.Count == 0 && retries.Count == 0;
            }
        }
    }

    /// <summary>A batch expires as a whole, so a record that joined an old one would lose much of its delivery timeout.</summary>
    private bool IsStale(ProducerBatch batch, long now) => now - batch.CreatedAt > Math.Max(lingerMs, options.DeliveryTimeoutMs / 10);

    private List<ProducerBatch> TakeUnsent()
    {
        List<ProducerBatch> all = [.. retries, .. waiting];
        retries.Clear();
        waiting.Clear();
        open = null;
        return all;
    }

    private void Requeue(ProducerBatch batch, ReadOnlySpan<ProducerBatch> replacements)
    {
        inFlight.Remove(batch);
        var at = retries.FindIndex(other => other.Ordinal > batch.Ordinal);
        retries.InsertRange(at < 0 ? retries.Count : at, replacements);
    }

    private ProducerBatch? TakeRetry(long now, int bytesLeft, ProducerIdentity identity, ref long wakeAt)
    {
        if (inFlight.Count > 0)
        {
            return null;
        }

        if (mustResequence)
        {
            foreach (var rejected in retries)
            {
                sequence.Complete(rejected, isStored: false);
                rejected.ClearSequence();
            }
        }

        var batch = retries[0];
        if (batch.RetryAt > now)
        {
            wakeAt = Math.Min(wakeAt, batch.RetryAt);
            return null;
        }

        if (batch.Size > bytesLeft || (batch.Identity is null && !sequence.CanStamp(identity, hasInFlight: false)))
        {
            return null;
        }

        retries.RemoveAt(0);
        return Start(batch, identity, now);
    }

    private ProducerBatch Start(ProducerBatch batch, ProducerIdentity identity, long now)
    {
        if (identity.Generation != 0 && batch.Identity is null)
        {
            sequence.Stamp(batch, identity, now);
        }

        mustResequence = false; // From here on, a batch may be stored again.
        batch.Attempts++;
        inFlight.Add(batch);
        return batch;
    }
}
