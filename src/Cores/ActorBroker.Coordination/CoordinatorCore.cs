using ActorBroker.Model;

namespace ActorBroker.Coordination;

/// <summary>
/// The state that a coordinator keeps behind one id, without clock, I/O or threads. Requests give records to write and the reply when they are committed;
/// only <see cref="Apply"/> changes what is durable, at load and live alike.
/// </summary>
/// <remarks>
/// Life: <see cref="Apply"/> the records of the log, step <see cref="CoordinatorEvent.Loaded"/>, then one step per event. What is new skips the first two.
/// </remarks>
public abstract class CoordinatorCore<TRecord, TReply>(string id)
    where TRecord : class
    where TReply : class
{
    public string Id { get; } = id;

    /// <summary>Nothing was ever written, or everything was taken back: the core need not be kept after a load.</summary>
    public abstract bool IsUnused { get; }

    /// <summary>
    /// The one record that tells all of the core, while it waits for nothing and nobody waits for it: a new core that applies it is the same. Until a request or a <see cref="CoordinatorEvent.Sweep"/> comes, the
    /// record is enough to keep. Null while the core has to be there, and always for what one record cannot tell.
    /// </summary>
    public virtual TRecord? AtRest => null;

    /// <summary>What will be applied when the transaction that it is part of is committed.</summary>
    public UndecidedRecords<TRecord> Undecided { get; } = new();

    /// <summary>Gets whether a new core would be the same, so that a load can drop this one before the log's end.</summary>
    internal virtual bool IsBlank => false;

    protected CoordinatorEffects<TRecord, TReply> Effects { get; } = new();

    /// <summary>While a record is applied that counts since its transaction ended: its place in the log (<see cref="UndecidedRecords{TRecord}.NextPlace"/>), where newer records may have come behind it. Null for one that
    /// is the newest.</summary>
    protected long? DecidedPlace { get; private set; }

    /// <summary>Takes in one committed record, in the log's order.</summary>
    public abstract void Apply(TRecord record);

    /// <summary>Takes in one committed record of a transaction that has not ended.</summary>
    public void Hold(ProducerId producer, TRecord record) => Undecided.Add(producer, record);

    /// <summary>The end of a transaction, in the log's order; the records that it made true.</summary>
    public IReadOnlyList<TRecord> Decide(ProducerId producer, bool isCommit)
    {
        var records = Undecided.Take(producer);
        if (!isCommit)
        {
            return [];
        }

        foreach (var (place, record) in records)
        {
            DecidedPlace = place;
            Apply(record);
        }

        DecidedPlace = null;
        return [.. records.Select(static decided => decided.Record)];
    }

    /// <summary>Advances by one event.</summary>
    /// <param name="nowMs">Milliseconds since 1970; not going back between steps.</param>
    /// <returns>What to do, in this order. The list is the caller's.</returns>
    public IReadOnlyList<CoordinatorEffect<TRecord, TReply>> Step(CoordinatorEvent happened, long nowMs)
    {
        switch (happened)
        {
            case CoordinatorEvent.WriteCompleted completed:
                if (Effects.End(completed.WriteId, completed.Outcome) is { } ended)
                {
                    End(ended, completed.Outcome, nowMs);
                }

                break;
            case CoordinatorEvent.TransactionEnded transaction:
                if (Decide(transaction.Producer, transaction.IsCommit) is { Count: > 0 } records)
                {
                    OnWritten(records, nowMs);
                }

                break;
            case CoordinatorEvent.Unload:
                OnUnload(nowMs);
                foreach (var write in Effects.EndAll())
                {
                    End(write, WriteOutcome.NotLeader, nowMs);
                }

                break;
            default:
                if (happened is CoordinatorEvent.Tick)
                {
                    Effects.Woken();
                }

                On(happened, nowMs);
                break;
        }

        AfterStep();
        return Effects.Take();
    }

    /// <summary>Returns the compact form of a core that waits for nothing, after a step or during a load; otherwise null.</summary>
    /// <param name="shiftMs">Is added to the times that decide an expiry.</param>
    internal virtual RestingCore<TRecord, TReply>? TryRest(long shiftMs) => null;

    /// <summary>A request, or one of the events that concern everybody.</summary>
    protected abstract void On(CoordinatorEvent happened, long nowMs);

    /// <summary>How a promised reply reads when its records were not written.</summary>
    protected abstract TReply WhenNotWritten(TReply promised, WriteOutcome outcome);

    /// <summary>These records have been applied: what is not durable follows.</summary>
    protected virtual void OnWritten(IReadOnlyList<TRecord> records, long nowMs)
    {
    }

    /// <summary>These records will not be applied: what is not durable goes back to what is.</summary>
    protected virtual void OnNotWritten(IReadOnlyList<TRecord> records, WriteOutcome outcome, long nowMs)
    {
    }

    /// <summary>Answers everybody who waits for something else than a write.</summary>
    protected virtual void OnUnload(long nowMs)
    {
    }

    /// <summary>Tells what the step has changed.</summary>
    protected virtual void AfterStep()
    {
    }

    private void End(CoordinatorEffects<TRecord, TReply>.PendingWrite write, WriteOutcome outcome, long nowMs)
    {
        if (outcome == WriteOutcome.Written && write.Transaction is { } transaction)
        {
            foreach (var record in write.Records)
            {
                Hold(transaction.Id, record);
            }
        }
        else if (outcome == WriteOutcome.Written)
        {
            foreach (var record in write.Records)
            {
                Apply(record);
            }

            OnWritten(write.Records, nowMs);
        }
        else
        {
            OnNotWritten(write.Records, outcome, nowMs);
        }

        foreach (var (token, reply) in write.Promises)
        {
            Effects.Reply(token, outcome == WriteOutcome.Written ? reply : WhenNotWritten(reply, outcome));
        }
    }
}
