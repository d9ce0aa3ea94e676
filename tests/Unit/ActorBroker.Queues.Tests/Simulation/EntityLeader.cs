using ActorBroker.Model.Services;
using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Tests.Simulation;

/// <summary>One leader of a Service Bus entity, whose writes to the log and to the share state each take two steps.</summary>
internal sealed class EntityLeader
{
    private readonly EntityDisk disk;
    private readonly Queue<(Action<BusAdmission> Plan, Action? Done)> pending = [];
    private readonly List<Action> awaitingProgress = [];
    private List<Action>? appended;
    private (ShareProgressState Change, List<Action> Done, bool IsWritten)? progress;

    public EntityLeader(EntityDisk disk, int maxLocks, IBusOutput output, Random random, long nowMs)
    {
        this.disk = disk;
        Store = disk.Open(nowMs);
        Store.Reservation.ReservesAhead = random.Next(2) == 0;
        Core = new(Store, output, maxLocks, random);
    }

    public BusStore Store { get; }

    public BusCore Core { get; }

    public bool IsWriting => pending.Count + Store.Moves.Count + Store.Ledger.Unstored.Count > 0 || appended is not null;

    public bool IsSettled => !IsWriting && progress is null && !Store.Progress.HasChanges && awaitingProgress.Count == 0;

    public IEnumerable<BusEntry> Entries => Store.Index.InLogOrder();

    public QueueMessage Read(BusEntry entry) => disk.Read(entry);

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
        pending.Enqueue((batch => batch.Records.AddRange(
            [sent with { Origin = id }, .. moves.SelectMany(move => BusRecords.Of(move, Read, batch.NowMs))]), done));
    }

    public void WhenStored(Action action) => Write(static _ => { }, () => awaitingProgress.Add(action));

    public void TakeMoves()
    {
        long[] finished = [.. Store.Ledger.Unstored];
        if (finished is not [])
        {
            pending.Enqueue((batch => batch.Records.Add(BusRecords.Finish(finished)), null));
        }

        Store.Moves.ForEach(move => pending.Enqueue((batch => batch.Records.AddRange(BusRecords.Of(move, Read, batch.NowMs)), null)));
        Store.Moves.Clear();
        Store.Ledger.Unstored.Clear();
    }

    /// <summary>Appends a batch, or applies the one that is in the log.</summary>
    public void StepLog(int maxWrites, long nowMs)
    {
        TakeMoves();
        if (appended is { } done)
        {
            disk.ApplyTail(Store);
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

            disk.Log.AddRange(batch.Records.Select(record => (nowMs, record)));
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
                disk.Write(change);
                progress = (change, done, true);
                break;
            case var (_, done, _):
                Store.Progress.EndWrite();
                progress = null;
                done.ForEach(static action => action());
                break;
        }
    }
}
