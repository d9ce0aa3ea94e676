using ActorBroker.Model.Services;
using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Tests.Simulation;

/// <summary>One leader of a Service Bus entity, whose writes to the log and to the share state each take two steps.</summary>
internal sealed class EntityLeader
{
    private readonly List<(long AtMs, QueueMessage Message)> log;
    private readonly SimulatedStore shared;
    private readonly Queue<(Action<BusAdmission> Plan, Action? Done)> pending = [];
    private readonly List<Action> awaitingProgress = [];
    private List<Action>? appended;
    private (ShareProgressState Change, List<Action> Done, bool IsWritten)? progress;
    private int position;

    public EntityLeader(
        List<(long AtMs, QueueMessage Message)> log, int logStart, SimulatedStore shared, BusEntity settings, BusLimits limits,
        IBusOutput output, Random random, long nowMs)
    {
        (this.log, this.shared, position) = (log, shared, logStart);
        var stored = shared.Read();
        Store = new(settings, stored.StartOffset, new(stored.Ranges, log.Count), limits, nowMs);
        Core = new(Store, output, limits.MaxLocks, random);
        ApplyLog();
    }

    public BusStore Store { get; }

    public BusCore Core { get; }

    public bool IsWriting => pending.Count + Store.Moves.Count + Store.Ledger.Unstored.Count > 0 || appended is not null;

    public bool IsSettled => !IsWriting && progress is null && !Store.Progress.HasChanges && awaitingProgress.Count == 0;

    public IEnumerable<BusEntry> Entries => Enum.GetValues<Subqueue>().SelectMany(part => Store.Index.From(part, 0));

    public QueueMessage Read(BusEntry entry) => log[(int)entry.Offset].Message;

    public void Write(Action<BusAdmission> plan, Action? done = null)
    {
        TakeMoves();
        pending.Enqueue((plan, done));
    }

    /// <summary>Writes the moves since the last call of <see cref="TakeMoves"/> as one unit.</summary>
    public void Commit(Guid id, QueueMessage sent, Action done)
    {
        BusMove[] moves = [.. Store.Moves];
        Store.Moves.Clear();
        pending.Enqueue(
            (batch => batch.Records.AddRange([sent with { Origin = id }, .. moves.SelectMany(move => BusRecords.Of(move, Read))]), done));
    }

    public void WhenStored(Action action) => Write(static _ => { }, () => awaitingProgress.Add(action));

    public void TakeMoves()
    {
        long[] finished = [.. Store.Ledger.Unstored];
        if (finished is not [])
        {
            pending.Enqueue((batch => batch.Records.Add(BusRecords.Finish(finished)), null));
        }

        Store.Moves.ForEach(move => pending.Enqueue((batch => batch.Records.AddRange(BusRecords.Of(move, Read)), null)));
        Store.Moves.Clear();
        Store.Ledger.Unstored.Clear();
    }

    /// <summary>Appends a batch, or applies the one that is in the log.</summary>
    public void StepLog(int maxWrites, long nowMs)
    {
        TakeMoves();
        if (appended is { } done)
        {
            ApplyLog();
            appended = null;
            done.ForEach(static action => action());
        }
        else if (pending.Count > 0)
        {
            var (batch, waiters) = (new BusAdmission(Store, nowMs), new List<Action>());
            while (maxWrites-- > 0 && pending.TryDequeue(out var write))
            {
                write.Plan(batch);
                waiters.AddRange(write.Done is null ? [] : [write.Done]);
            }

            log.AddRange(batch.Records.Select(record => (nowMs, record)));
            appended = waiters;
        }
    }

    /// <summary>Starts a write of the progress, stores it, or learns that it is stored.</summary>
    public void StepProgress()
    {
        switch (progress)
        {
            case null:
                progress = (Store.BeginWrite(), [.. awaitingProgress], false);
                awaitingProgress.Clear();
                break;
            case (var change, var done, false):
                shared.Write(change);
                progress = (change, done, true);
                break;
            case var (_, done, _):
                Store.Progress.EndWrite();
                progress = null;
                done.ForEach(static action => action());
                break;
        }
    }

    private void ApplyLog()
    {
        for (; position < log.Count; position++)
        {
            Store.Apply(position, log[position].AtMs, log[position].Message);
        }
    }
}
