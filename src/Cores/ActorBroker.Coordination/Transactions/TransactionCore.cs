using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Transactions;

/// <summary>
/// One transactional id: the whole of Kafka's transaction coordinator for it, without clock, I/O or threads. One change is on its way to the log at a time; whoever wants
/// another one meanwhile is told to come again, as in Kafka. Partitions that are to be added wait for a moment instead: a producer's next transaction begins while the last one ends, and
/// several leaders may ask for the same one at once.
/// </summary>
public sealed class TransactionCore(string transactionalId, TransactionSettings settings) : CoordinatorCore<TransactionRecord, TransactionReply>(transactionalId)
{
    /// <summary>What the log says; null when it says nothing.</summary>
    private TransactionSnapshot? stored;

    /// <summary>Partitions that do not know yet how the transaction ended.</summary>
    private ImmutableHashSet<TopicPartition> unmarked = [];

    private readonly WaitingAdditions additions = new();
    private TransactionOverview? shown;
    private bool isForgotten;

    public TransactionSnapshot? Stored => stored;

    public override bool IsUnused => stored is null && !Effects.HasWritesInFlight;

    public override TransactionRecord? AtRest =>
        !isForgotten && !Effects.HasWritesInFlight && additions.IsEmpty && stored is { } current && (current.State == TransactionState.Empty || current.State.IsComplete())
            ? new TransactionRecord(Id, current)
            : null;

    internal override bool IsBlank => IsUnused;

    internal override RestingCore<TransactionRecord, TransactionReply>? TryRest(long shiftMs) =>
        AtRest is { Snapshot: { } snapshot } ? RestingTransaction.Of(Id, snapshot.Shift(shiftMs), settings) : null;

    /// <summary>Of a transaction that ended by its own coordinator's will, the epoch rises once: with the end itself where ends raise it.</summary>
    private static ProducerEpoch NextEpoch(ProducerEpoch epoch) => new((short)Math.Min(epoch.Value + 1, short.MaxValue));

    public override void Apply(TransactionRecord record) => stored = record.Snapshot;

    protected override void On(CoordinatorEvent happened, long nowMs)
    {
        switch (happened)
        {
            case TransactionRequest request when isForgotten:
                Effects.Reply(request.Token, TransactionReply.Refuse(request, CoordinatorError.CoordinatorNotAvailable));
                break;
            case TransactionRequest.Init init:
                OnInit(init, nowMs);
                break;
            case TransactionRequest.AddPartitions add:
                OnAdd(add, nowMs);
                break;
            case TransactionRequest.Verify verify:
                OnVerify(verify);
                break;
            case TransactionRequest.End end:
                OnEnd(end, nowMs);
                break;
            case TransactionRequest.Describe describe:
                Effects.Reply(describe.Token, new TransactionReply.Describe(stored is null ? CoordinatorError.TransactionalIdNotFound : CoordinatorError.None, stored));
                break;
            case MarkerEvent marker when stored is { } current && current.State.IsPrepared() && marker.Producer == new ProducerIdentity(current.ProducerId, current.Epoch):
                OnMarker(marker, nowMs);
                break;
            case CoordinatorEvent.TopicsDeleted deleted when stored?.State.IsPrepared() == true:
                Marked(unmarked.Where(partition => deleted.Topics.Contains(partition.Topic)), nowMs);
                break;
            case CoordinatorEvent.Loaded:
                GoOn(nowMs);
                break;
            case CoordinatorEvent.Tick:
                OnTick(nowMs);
                break;
            case CoordinatorEvent.Sweep:
                Expire(nowMs);
                break;
        }
    }

    protected override TransactionReply WhenNotWritten(TransactionReply promised, WriteOutcome outcome) => TransactionReply.WhenNotWritten(promised, outcome);

    protected override void OnWritten(IReadOnlyList<TransactionRecord> records, long nowMs)
    {
        if (stored is null)
        {
            Forget();
        }
        else
        {
            GoOn(nowMs);
            AddWaiting(nowMs);
        }
    }

    protected override void OnNotWritten(IReadOnlyList<TransactionRecord> records, WriteOutcome outcome, long nowMs)
    {
        if (stored is null)
        {
            Forget();
        }
        else if (outcome != WriteOutcome.NotLeader)
        {
            Effects.WakeBy(nowMs + settings.RetryMs);
            AddWaiting(nowMs);
        }
    }

    protected override void OnUnload(long nowMs) => Forget();

    protected override void AfterStep()
    {
        if (stored is not null && !isForgotten)
        {
            var overview = new TransactionOverview(Id, stored.ProducerId, stored.State, stored.State == TransactionState.Ongoing || stored.State.IsPrepared() ? stored.StartMs : -1);
            if (overview != shown)
            {
                Effects.Show(shown = overview);
            }
        }
    }

    private void OnInit(TransactionRequest.Init init, long nowMs)
    {
        var refusal = init.TimeoutMs <= 0 || init.TimeoutMs > settings.MaxTimeoutMs ? CoordinatorError.InvalidTransactionTimeout
            : IsChanging ? CoordinatorError.ConcurrentTransactions
            : stored is null || IsKnown(init.Known, stored) ? CoordinatorError.None
            : CoordinatorError.ProducerFenced;
        if (refusal != CoordinatorError.None)
        {
            Effects.Reply(init.Token, new TransactionReply.Init(refusal, ProducerIdentity.None));
        }
        else if (stored?.State == TransactionState.Ongoing)
        {
            // Aborted first; the producer comes again until that is done.
            Fence(stored, [new PromisedReply<TransactionReply>(init.Token, new TransactionReply.Init(CoordinatorError.ConcurrentTransactions, ProducerIdentity.None))], nowMs);
        }
        else
        {
            Begin(init, nowMs);
        }
    }

    /// <summary>Whether what the producer says of itself is true, or was until its epochs ran out.</summary>
    private static bool IsKnown(ProducerIdentity known, TransactionSnapshot stored) =>
        known.Id.IsNone || stored.Epoch == ProducerEpoch.None || known.Id == stored.ProducerId
        || (known.Id == stored.PreviousProducerId && TransactionSnapshot.IsExhausted(known.Epoch));

    /// <summary>Gives the producer its id and epoch.</summary>
    private void Begin(TransactionRequest.Init init, long nowMs)
    {
        Invariant.Check(!IsChanging);
        var known = init.Known.Epoch;
        if (stored is { } current && known != ProducerEpoch.None && known != current.Epoch)
        {
            // A repeated request whose answer was lost gets it again; who is older is out.
            Effects.Reply(init.Token, known == current.LastEpoch
                ? new TransactionReply.Init(CoordinatorError.None, new ProducerIdentity(current.ProducerId, current.Epoch))
                : new TransactionReply.Init(CoordinatorError.ProducerFenced, ProducerIdentity.None));
            return;
        }

        var next = stored is { IsEpochExhausted: false } same
            ? same with { Epoch = NextEpoch(same.Epoch) }
            : WithNewId();
        if (next is null)
        {
            Effects.Reply(init.Token, new TransactionReply.Init(CoordinatorError.CoordinatorLoadInProgress, ProducerIdentity.None));
            return;
        }

        next = next with
        {
            LastEpoch = known == ProducerEpoch.None ? ProducerEpoch.None : stored?.Epoch ?? ProducerEpoch.None,
            State = TransactionState.Empty,
            TimeoutMs = init.TimeoutMs,
            Partitions = [],
            StartMs = -1,
            LastUpdateMs = nowMs,
        };
        Effects.Write([new TransactionRecord(Id, next)], init.Token, new TransactionReply.Init(CoordinatorError.None, new ProducerIdentity(next.ProducerId, next.Epoch)));
    }

    private TransactionSnapshot? WithNewId() => settings.NewProducerId() is { } id
        ? new TransactionSnapshot { ProducerId = id, Epoch = new ProducerEpoch(0), PreviousProducerId = stored?.ProducerId ?? ProducerId.None, ClientVersion = stored?.ClientVersion ?? default }
        : null;

    private void OnAdd(TransactionRequest.AddPartitions add, long nowMs)
    {
        if (CheckProducer(add.Producer) is var error && error != CoordinatorError.None && !IsNext(add.Producer))
        {
            Effects.Reply(add.Token, new TransactionReply.AddPartitions(error));
        }
        else if (IsChanging)
        {
            additions.Add(add, nowMs + settings.AdditionWaitMs);
            Effects.WakeBy(nowMs + settings.AdditionWaitMs);
        }
        else
        {
            Add([add], nowMs);
        }
    }

    private bool IsChanging => Effects.HasWritesInFlight || stored?.State.IsPrepared() == true;

    /// <summary>Whether it is what the producer was told to be from now on, which is true as soon as its last transaction has ended.</summary>
    private bool IsNext(ProducerIdentity producer) => stored?.State.IsPrepared() == true && producer == stored.Next;

    /// <summary>Writes all of them at once.</summary>
    private void Add(IReadOnlyList<TransactionRequest.AddPartitions> adds, long nowMs)
    {
        Invariant.Check(!IsChanging);
        var (next, promises) = (stored, new List<PromisedReply<TransactionReply>>());
        foreach (var add in adds)
        {
            var error = CheckProducer(add.Producer);
            if (error != CoordinatorError.None || (stored!.State == TransactionState.Ongoing && add.Partitions.All(stored.Partitions.Contains)))
            {
                Effects.Reply(add.Token, new TransactionReply.AddPartitions(error));
                continue;
            }

            next = WithPartitions(next!, add, nowMs);
            promises.Add(new PromisedReply<TransactionReply>(add.Token, new TransactionReply.AddPartitions(CoordinatorError.None)));
        }

        if (promises.Count > 0)
        {
            Effects.Write([new TransactionRecord(Id, next)], promises);
        }
    }

    private static TransactionSnapshot WithPartitions(TransactionSnapshot current, TransactionRequest.AddPartitions add, long nowMs)
    {
        var isOngoing = current.State == TransactionState.Ongoing;
        return current with
        {
            State = TransactionState.Ongoing,
            Partitions = isOngoing ? current.Partitions.Union(add.Partitions) : [.. add.Partitions],
            StartMs = isOngoing ? current.StartMs : nowMs,
            LastUpdateMs = nowMs,
            ClientVersion = add.Version,
        };
    }

    private void AddWaiting(long nowMs)
    {
        if (!additions.IsEmpty && !IsChanging)
        {
            Add(additions.TakeAll(), nowMs);
        }
    }

    private void RefuseLateAdditions(long nowMs)
    {
        while (additions.TryTakeLate(nowMs, out var late))
        {
            Effects.Reply(late.Token, new TransactionReply.AddPartitions(CoordinatorError.ConcurrentTransactions));
        }

        if (additions.NextMs is { } next)
        {
            Effects.WakeBy(next);
        }
    }

    private void OnVerify(TransactionRequest.Verify verify)
    {
        var error = CheckProducer(verify.Producer);
        if (error == CoordinatorError.None && stored!.State.IsPrepared())
        {
            error = CoordinatorError.ConcurrentTransactions;
        }

        Effects.Reply(verify.Token, new TransactionReply.Verify(
            error, error != CoordinatorError.None ? [] : [.. verify.Partitions.Where(partition => stored!.State != TransactionState.Ongoing || !stored.Partitions.Contains(partition))]));
    }

    private CoordinatorError CheckProducer(ProducerIdentity producer) =>
        stored is null || stored.ProducerId != producer.Id ? CoordinatorError.InvalidProducerIdMapping
        : stored.Epoch != producer.Epoch ? CoordinatorError.ProducerFenced
        : CoordinatorError.None;

    private void OnEnd(TransactionRequest.End end, long nowMs)
    {
        var (error, decision) = end.Version.RaisesEpoch ? DecideWithEpochs(end) : DecideClassic(end);
        if (error == CoordinatorError.None && decision == EndDecision.Prepare)
        {
            Prepare(end, nowMs);
            return;
        }

        error = error != CoordinatorError.None ? error : decision switch
        {
            EndDecision.Wait => CoordinatorError.ConcurrentTransactions,
            EndDecision.Invalid => CoordinatorError.InvalidTransactionState,
            _ => CoordinatorError.None,
        };
        Effects.Reply(end.Token, new TransactionReply.End(
            error, error == CoordinatorError.None && end.Version.RaisesEpoch ? new ProducerIdentity(stored!.ProducerId, stored.Epoch) : ProducerIdentity.None));
    }

    private (CoordinatorError Error, EndDecision Decision) DecideClassic(TransactionRequest.End end)
    {
        var error = CheckProducer(end.Producer);
        error = error == CoordinatorError.None && Effects.HasWritesInFlight ? CoordinatorError.ConcurrentTransactions : error;
        return (error, error == CoordinatorError.None ? EndDecisions.Classic(stored!.State, end.IsCommit) : default);
    }

    private (CoordinatorError Error, EndDecision Decision) DecideWithEpochs(TransactionRequest.End end)
    {
        if (stored is null)
        {
            return (CoordinatorError.InvalidProducerIdMapping, default);
        }

        if (Effects.HasWritesInFlight || IsNext(end.Producer))
        {
            return (CoordinatorError.ConcurrentTransactions, default);
        }

        var (id, epoch) = end.Producer;
        var isSame = id == stored.ProducerId && epoch == stored.Epoch;
        var isAcrossIds = id == stored.PreviousProducerId && TransactionSnapshot.IsExhausted(epoch) && stored.Epoch.Value == 0;
        // Kafka does not ask how the last transaction ended. Where that left the epoch as it was, it is another producer's, and would be given to the one that was replaced.
        var isRepeated = (isAcrossIds || (id == stored.ProducerId && epoch.Value + 1 == stored.Epoch.Value)) && stored.ClientVersion.RaisesEpoch;
        if (id != stored.ProducerId && !isAcrossIds)
        {
            return (CoordinatorError.InvalidProducerIdMapping, default);
        }

        var isValid = stored.State.IsPrepared() ? isRepeated : stored.State.IsComplete() ? isRepeated || isSame : isSame;
        return isValid ? (CoordinatorError.None, EndDecisions.WithEpochs(stored.State, end.IsCommit, isRepeated)) : (CoordinatorError.ProducerFenced, default);
    }

    /// <summary>Writes how the transaction ends. The producer is answered when that is committed; markers follow.</summary>
    private void Prepare(TransactionRequest.End end, long nowMs)
    {
        Invariant.Check(!IsChanging);
        var next = stored! with { ClientVersion = end.Version };
        if (end.Version.RaisesEpoch)
        {
            next = Raised(next);
        }

        if (next is null)
        {
            Effects.Reply(end.Token, new TransactionReply.End(CoordinatorError.CoordinatorLoadInProgress, ProducerIdentity.None));
            return;
        }

        next = Ending(next, end.IsCommit, nowMs);
        Effects.Write([new TransactionRecord(Id, next)], end.Token, new TransactionReply.End(CoordinatorError.None, end.Version.RaisesEpoch ? next.Next : ProducerIdentity.None));
    }

    /// <summary>Aborts an open transaction in the place of its producer, which is out from then on.</summary>
    private void Fence(TransactionSnapshot ongoing, IReadOnlyList<PromisedReply<TransactionReply>> promises, long nowMs)
    {
        Invariant.Check(!IsChanging);
        var version = settings.Version();
        var next = version.RaisesEpoch ? Raised(ongoing) : ongoing with { Epoch = NextEpoch(ongoing.Epoch) };
        if (next is null)
        {
            Effects.WakeBy(nowMs + settings.RetryMs);
            foreach (var (token, reply) in promises)
            {
                Effects.Reply(token, reply);
            }

            return;
        }

        Effects.Write([new TransactionRecord(Id, Ending(next with { ClientVersion = version }, isCommit: false, nowMs))], promises);
    }

    private static TransactionSnapshot Ending(TransactionSnapshot next, bool isCommit, long nowMs) => next with
    {
        State = isCommit ? TransactionState.PrepareCommit : TransactionState.PrepareAbort,
        Partitions = next.State == TransactionState.Ongoing ? next.Partitions : [],
        LastUpdateMs = nowMs,
    };

    /// <summary>With the next epoch, and where that is the last one, with the id that comes after it; null when there is no id at hand.</summary>
    private TransactionSnapshot? Raised(TransactionSnapshot current)
    {
        var next = current with { Epoch = NextEpoch(current.Epoch), LastEpoch = current.Epoch };
        return !current.IsEpochExhausted ? next
            : settings.NewProducerId() is { } id ? next with { NextProducerId = id }
            : null;
    }

    /// <summary>Does what the stored state asks for: it was written just now, or by the coordinator before.</summary>
    private void GoOn(long nowMs)
    {
        if (stored is not { } current)
        {
            return;
        }

        if (current.State.IsPrepared())
        {
            unmarked = current.Partitions;
            if (unmarked.IsEmpty)
            {
                Complete(nowMs);
            }
            else
            {
                Effects.Start(new WriteMarkers(Id, new ProducerIdentity(current.ProducerId, current.Epoch), current.State == TransactionState.PrepareCommit, unmarked, current.ClientVersion)
                {
                    StartMs = current.StartMs,
                });
            }
        }
        else if (current.State == TransactionState.Ongoing)
        {
            Effects.WakeBy(current.StartMs + current.TimeoutMs);
        }
    }

    private void OnMarker(MarkerEvent marker, long nowMs)
    {
        if (marker is MarkerEvent.Written written)
        {
            Marked(written.Partitions, nowMs);
        }
    }

    private void Marked(IEnumerable<TopicPartition> partitions, long nowMs)
    {
        var wasEmpty = unmarked.IsEmpty;
        unmarked = unmarked.Except(partitions);
        if (unmarked.IsEmpty && !wasEmpty)
        {
            Complete(nowMs);
        }
    }

    private void Complete(long nowMs)
    {
        Invariant.Check(stored!.State.IsPrepared() && unmarked.IsEmpty);
        if (!Effects.HasWritesInFlight)
        {
            Effects.Write([new TransactionRecord(Id, stored.Completed(nowMs))], []);
        }
    }

    private void OnTick(long nowMs)
    {
        RefuseLateAdditions(nowMs);
        if (Effects.HasWritesInFlight || stored is not { } current)
        {
            return; // the end of the write looks again
        }

        if (current.State.IsPrepared() && unmarked.IsEmpty)
        {
            Complete(nowMs);
        }
        else if (current.State == TransactionState.Ongoing && current.StartMs + current.TimeoutMs <= nowMs)
        {
            Fence(current, [], nowMs);
        }
        else if (current.State == TransactionState.Ongoing)
        {
            Effects.WakeBy(current.StartMs + current.TimeoutMs);
        }
    }

    private void Expire(long nowMs)
    {
        if (stored is { } current && !Effects.HasWritesInFlight && (current.State == TransactionState.Empty || current.State.IsComplete())
            && nowMs - current.LastUpdateMs >= settings.ExpirationMs)
        {
            Effects.Write([new TransactionRecord(Id, null)], []);
        }
    }

    private void Forget()
    {
        if (!isForgotten)
        {
            isForgotten = true;
            foreach (var add in additions.TakeAll())
            {
                Effects.Reply(add.Token, new TransactionReply.AddPartitions(CoordinatorError.CoordinatorNotAvailable));
            }

            Effects.Remove();
        }
    }
}
