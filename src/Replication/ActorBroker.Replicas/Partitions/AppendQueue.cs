using ActorBroker.Model;
using ActorBroker.Replicas.Pacing;
using ActorBroker.Replication;
using ActorBroker.Storage.Contracts;

namespace ActorBroker.Replicas.Partitions;

/// <summary>
/// Appends on their way through a replica: gathered for the next write, then, as they ask for it, waiting for the high watermark or for the flush. Completes each exactly once.
/// </summary>
internal sealed class AppendQueue(CatchUpPacer? pacer = null)
{
    private readonly List<Append> gathered = [];

    /// <summary>Guards <see cref="waits"/> against <see cref="TryFailWritten"/>, the only member that other threads call.</summary>
    private readonly Lock gate = new();
    private readonly AppendWaits<(Append Append, Offset FirstOffset)> waits = new();
    private AppendRequest[] requests = new AppendRequest[4];
    private AppendResult[] results = new AppendResult[4];

    /// <summary>Of the gathered ones, those that are answered or wait elsewhere.</summary>
    private int settled;

    public int Gathered => gathered.Count;

    public bool AwaitsFlush => waits.AwaitsFlush;

    /// <summary>Whether what was written waits for anything.</summary>
    public bool IsWaiting => !waits.IsEmpty;

    /// <summary>What is gathered, for the write.</summary>
    public ReadOnlySpan<AppendRequest> Requests => requests.AsSpan(0, gathered.Count);

    /// <summary>For the write to fill in, one for each request.</summary>
    public Span<AppendResult> Results => results.AsSpan(0, gathered.Count);

    public void Gather(Append append)
    {
        if (requests.Length == gathered.Count)
        {
            Array.Resize(ref requests, requests.Length * 2);
            Array.Resize(ref results, requests.Length);
        }

        requests[gathered.Count] = new AppendRequest(append.Batches) { IsOfCoordinator = !append.FromClient, TransactionVersion = append.TransactionVersion };
        gathered.Add(append);
    }

    /// <summary>What was gathered is written, and <see cref="Results"/> say how that went.</summary>
    /// <param name="refuse">The answer to an append that was not written.</param>
    public void Settle(in LogSafety log, Func<AppendStatus, AppendOutcome> refuse)
    {
        using var held = gate.EnterScope();
        for (var i = 0; i < gathered.Count; i++)
        {
            settled = i + 1;
            var (append, result) = (gathered[i], results[i]);
            var safety = append.NeedsSync ? log with { AnswersAfterFlush = true } : log;
            if (!result.IsSuccess)
            {
                append.Complete(refuse(result.Status));
            }
            else if (!waits.TryKeep((append, result.FirstOffset), result.LastOffset, append.Acks == RequiredAcks.All, safety))
            {
                Answer(append, result.FirstOffset, log);
            }
            else
            {
                append.Written();
            }
        }

        ForgetGathered();
    }

    /// <summary>Completes an append that the caller has written, once its last offset is committed.</summary>
    public void AwaitCommit(Append append, Offset firstOffset, Offset lastOffset, in LogSafety log)
    {
        using var held = gate.EnterScope();
        if (!waits.TryKeep((append, firstOffset), lastOffset, wantsAll: true, log))
        {
            Answer(append, firstOffset, log);
        }
    }

    /// <summary>Answers who waited for the high watermark or the flush, as far as they have come.</summary>
    public void AnswerSafe(in LogSafety log)
    {
        using var held = gate.EnterScope();
        while (waits.TryTakeSafe(log, out var safe))
        {
            Answer(safe.Append, safe.FirstOffset, log);
        }
    }

    /// <summary>Answers all that wait for the high watermark.</summary>
    public void FailUnreplicated(in AppendOutcome outcome)
    {
        using var held = gate.EnterScope();
        while (waits.TryTakeUnreplicated(out var waiting))
        {
            waiting.Append.Complete(outcome);
        }
    }

    /// <summary>Answers everybody.</summary>
    public void FailAll(in AppendOutcome outcome)
    {
        using var held = gate.EnterScope();
        while (waits.TryTake(out var waiting))
        {
            waiting.Append.Complete(outcome);
        }

        FailGathered(outcome);
    }

    /// <summary>Fails the written appends on behalf of a blocked replica, unless it is using the queue. Thread-safe.</summary>
    public bool TryFailWritten(in AppendOutcome outcome)
    {
        if (!gate.TryEnter())
        {
            return false;
        }

        try
        {
            while (waits.TryTake(out var waiting))
            {
                waiting.Append.Complete(outcome);
            }

            return true;
        }
        finally
        {
            gate.Exit();
        }
    }

    /// <summary>Answers those that are not written.</summary>
    public void FailGathered(in AppendOutcome outcome)
    {
        for (var i = settled; i < gathered.Count; i++)
        {
            gathered[i].Complete(outcome);
        }

        ForgetGathered();
    }

    private void Answer(Append append, Offset firstOffset, in LogSafety log)
    {
        if (append.QueuedAt != 0)
        {
            pacer?.OnProduced(TimeProvider.System.GetElapsedTime(append.QueuedAt));
        }

        append.Complete(new AppendOutcome(ReplicaError.None, firstOffset, append.LogAppendTimeMs, log.LogStartOffset));
    }

    private void ForgetGathered()
    {
        Array.Clear(requests, 0, gathered.Count);
        gathered.Clear();
        settled = 0;
    }
}
