namespace ActorBroker.QueueSimulation;

/// <summary>Checks what consumers observe against the manual's promises.</summary>
internal sealed class Ledger(Timeline timeline, Layout layout)
{
    private readonly Dictionary<(Guid Queue, long Offset), Record> records = [];
    private readonly HashSet<(Guid Queue, int Number)> unflagged = [];
    private readonly HashSet<(Guid Queue, int Number)> processed = [];
    private readonly Queue<long> recentMs = [];
    private Worker? active;
    private long flagAllowance;
    private bool hasFailed;

    public long Deliveries { get; private set; }

    public HashSet<int> Confirmed { get; } = [];

    /// <summary>Gets or sets whether a leader change must be invisible, which needs <c>services.version</c> 1 from the start.</summary>
    public bool ExpectsClaims { get; set; }

    public bool ReservesAhead { get; init; }

    /// <summary>Gets the confirmed messages that have neither been processed nor reached every dead-letter queue.</summary>
    public IEnumerable<int> Missing => Confirmed.Where(number => !processed.Contains((layout.Work.Id, number))
        && (layout.Dead is [] || !Array.TrueForAll(layout.Dead, queue => processed.Contains((queue.Id, number)))));

    /// <summary>Allows flags on as many unseen messages as the consumers could have held, or as the queue may reserve ahead.</summary>
    public void OnFailure(int prefetch)
    {
        hasFailed = true;
        flagAllowance += (2 * prefetch) + (ReservesAhead ? recentMs.Count(atMs => atMs > timeline.NowMs - 500) : 0);
    }

    public void OnDelivered(Worker worker, QueueDelivery delivery)
    {
        Deliveries++;
        var (number, record) = (NumberOf(delivery), RecordOf(worker, delivery));
        var what = $"{worker} got message {number} at offset {delivery.Note.Offset}{(delivery.IsRedelivered ? ", flagged" : "")}";
        timeline.Trace(what);
        if (worker.Queue.Kind.KeepsConsumedMessages)
        {
            Require(delivery.Note.Offset == worker.NextOffset++, $"{what}, out of sequence");
            return;
        }

        if (!worker.Queue.Kind.HasBusOperations)
        {
            Require(delivery.IsRedelivered || unflagged.Add((worker.Queue.Id, number)), $"{what}, for the second time without the flag");
            if (ExpectsClaims && worker.Queue == layout.Work && delivery.Note.IsRedelivered && !record.WasSeen)
            {
                Require(--flagAllowance >= 0, $"{what}, although nobody can have seen it");
            }
        }

        // A queue's message without headers has come straight from its publisher. An intact log has the receipts of all attempts.
        if (ExpectsClaims && !hasFailed && delivery is { Message.Properties.Headers: null, Note.Bus: null }
            && worker.Node.Cluster.Partitions[worker.Queue.Topic!] is { StartOffset: 0, Cleaned.Count: 0 })
        {
            Require(!delivery.Message.IsResent, $"{what}, only because its publish was repeated");
        }

        record.WasSeen = true;
        if (!worker.Node.HasFailed)
        {
            CheckOwnership(worker, record, what);
        }
    }

    public void OnSettled(Worker worker, QueueDelivery delivery, Settlement settlement)
    {
        timeline.Trace($"{worker}: {settlement} offset {delivery.Note.Offset}");
        recentMs.Enqueue(timeline.NowMs);
        var record = RecordOf(worker, delivery);
        if (settlement == Settlement.Acknowledge)
        {
            processed.Add((worker.Queue.Id, NumberOf(delivery)));
        }
        else if (settlement == Settlement.Unseen && !delivery.IsRedelivered)
        {
            unflagged.Remove((worker.Queue.Id, NumberOf(delivery)));
        }

        if (record.Owner == worker && settlement is Settlement.Requeue or Settlement.Unseen)
        {
            record.Owner = null;
        }
    }

    /// <summary>Records that a leader has confirmed an acknowledgement, which then outlives the consumer's node.</summary>
    public void OnStored(Worker worker, QueueDelivery delivery) => RecordOf(worker, delivery).IsStored |= !worker.Node.HasFailed;

    private static int NumberOf(QueueDelivery delivery) => BitConverter.ToInt32(delivery.Message.Body.Span);

    private void CheckOwnership(Worker worker, Record record, string what)
    {
        Require(!record.IsStored, $"{what}, after its acknowledgement was confirmed");
        Require(!ExpectsClaims || record.Owner?.Node.HasFailed != false, $"{what}, which {record.Owner} holds or has settled");
        record.Owner = worker;
        if (ExpectsClaims && layout.Variant == "single" && worker.Queue == layout.Work && !worker.IsClosing)
        {
            Require(active == worker || active is not { IsClosing: false, Node.HasFailed: false }, $"{what}, while {active} is active");
            active = worker;
        }
    }

    private Record RecordOf(Worker worker, QueueDelivery delivery)
    {
        // An entity can store a message again, but never under a second sequence number.
        var key = (worker.Queue.Id, delivery.Note.Bus?.Sequence ?? delivery.Note.Offset);
        return records.GetValueOrDefault(key) ?? (records[key] = new());
    }

    private void Require(bool condition, string violation)
    {
        if (!condition)
        {
            timeline.Fail(violation);
        }
    }

    private sealed class Record
    {
        public Worker? Owner { get; set; }

        public bool WasSeen { get; set; }

        public bool IsStored { get; set; }
    }
}
