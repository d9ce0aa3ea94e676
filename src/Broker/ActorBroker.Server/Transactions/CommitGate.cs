namespace ActorBroker.Server.Transactions;

/// <summary>
/// Lets a backup delay the commits of transactions while it reads the offsets at which it ends, so that each transaction is in the
/// backup completely or not at all. Thread-safe.
/// </summary>
/// <param name="hasPendingMarkers">Returns whether a decided commit may not have reached all of its partitions yet.</param>
internal sealed class CommitGate(TimeProvider time, Func<bool> hasPendingMarkers)
{
    /// <summary>Half of the shortest default transaction timeout, that of Kafka Streams.</summary>
    public static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    private readonly Lock gate = new();
    private readonly Dictionary<Guid, (ITimer Expiry, TaskCompletionSource Quiet)> holds = [];

    /// <summary>Has at most one entry for each connection, because EndTxn requests are not pipelined.</summary>
    private List<Action> waiting = [];
    private int running;

    /// <summary>Starts a commit, immediately unless commits are held. The commit must call <see cref="Exit"/> once it is decided.</summary>
    public void Enter(Action commit)
    {
        lock (gate)
        {
            if (holds.Count > 0)
            {
                waiting.Add(commit);
                return;
            }

            running++;
        }

        commit();
    }

    public void Exit()
    {
        lock (gate)
        {
            running--;
            NotifyIfQuiet();
        }
    }

    /// <summary>Holds new commits. Returns true when the earlier commits are complete, or false if the hold ends first.</summary>
    public async Task<bool> HoldAsync(Guid id)
    {
        Task quiet;
        lock (gate)
        {
            if (!holds.TryGetValue(id, out var hold))
            {
                holds[id] = hold = (
                    time.CreateTimer(_ => Release(id), null, MaxHold, Timeout.InfiniteTimeSpan),
                    new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            }

            NotifyIfQuiet();
            quiet = hold.Quiet.Task;
        }

        await quiet.ConfigureAwait(false);
        while (IsHeld(id) && hasPendingMarkers())
        {
            await Task.Delay(PollInterval, time).ConfigureAwait(false);
        }

        return IsHeld(id);
    }

    /// <summary>Ends a hold. Returns false if it has expired, or if this process never had it.</summary>
    public bool Release(Guid id)
    {
        List<Action> released = [];
        lock (gate)
        {
            if (!holds.Remove(id, out var hold))
            {
                return false;
            }

            hold.Expiry.Dispose();
            hold.Quiet.TrySetResult();
            if (holds.Count == 0)
            {
                (released, waiting) = (waiting, released);
                running += released.Count;
            }
        }

        released.ForEach(static commit => commit());
        return true;
    }

    private bool IsHeld(Guid id)
    {
        lock (gate)
        {
            return holds.ContainsKey(id);
        }
    }

    private void NotifyIfQuiet()
    {
        if (running == 0)
        {
            foreach (var hold in holds.Values)
            {
                hold.Quiet.TrySetResult();
            }
        }
    }
}
