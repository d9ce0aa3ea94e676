using System.Collections.Concurrent;
using System.Text.Json;

namespace ActorBroker.Connect.Testing;

/// <summary>Runs one source task without Kafka. The task starts at the first read.</summary>
/// <param name="create">Creates a configured connector, usually with <see cref="PluginHarness.Create"/>.</param>
public sealed class SourceHarness(Func<SourceConnector> create) : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, IReadOnlyDictionary<string, object?>?> offsets = new();
    private readonly ConcurrentDictionary<string, MemoryJournal> journals = new();
    private readonly List<SourceBatch> uncommitted = [];
    private readonly List<SourceBatch> transaction = [];
    private CancellationTokenSource stopping = new();
    private SourceConnector? connector;
    private IAsyncEnumerator<SourceBatch>? batches;
    private Task<bool>? next;

    /// <summary>How long a read waits before it throws a <see cref="TimeoutException"/>. The default is one minute.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>What the task sees in <see cref="SourceTaskContext.IsExactlyOnce"/>.</summary>
    public bool IsExactlyOnce { get; init; }

    /// <summary>Acts like <c>transaction.boundary=connector</c>: a commit leaves out open and aborted transactions.</summary>
    public bool UsesConnectorTransactions { get; init; }

    /// <summary>Gets what the task's status would show, by subject.</summary>
    internal ConcurrentDictionary<string, string> Problems { get; } = [];

    /// <summary>Gets the running instance.</summary>
    internal SourceConnector? Connector => connector;

    /// <summary>Returns the next batch, or null if the stream has ended. The task's exceptions propagate.</summary>
    public async Task<SourceBatch?> ReadBatchAsync()
    {
        next ??= Task.Run(MoveNextAsync);
        var more = await next.WaitAsync(Timeout);
        next = null;
        if (!more)
        {
            EndTransaction(SourceTransactionAction.Commit);
            return null;
        }

        if (batches!.Current.Start is { } start && !IsExactlyOnce)
        {
            SetOffset(start);
        }

        transaction.Add(batches.Current);
        EndTransaction(UsesConnectorTransactions ? batches.Current.Transaction : SourceTransactionAction.Commit);
        return batches.Current;
    }

    /// <summary>Reads whole batches until there are at least <paramref name="count"/> records, or the stream ends.</summary>
    public async Task<IReadOnlyList<ConnectRecord>> ReadAsync(int count)
    {
        var started = TimeProvider.System.GetTimestamp();
        var records = new List<ConnectRecord>();
        while (records.Count < count && await ReadBatchAsync() is { } batch)
        {
            records.AddRange(batch.Records);
            if (records.Count < count && TimeProvider.System.GetElapsedTime(started) > Timeout)
            {
                throw new TimeoutException($"The source returned {records.Count} of {count} records within {Timeout}.");
            }
        }

        return records;
    }

    /// <summary>Acknowledges the batches read so far, stores their positions, and tells the task.</summary>
    public async Task CommitAsync()
    {
        var newest = new Dictionary<string, SourcePosition>();
        foreach (var batch in uncommitted)
        {
            await (batch.OnDelivered?.Invoke(stopping.Token) ?? default);
            foreach (var position in batch.Positions)
            {
                SetOffset(position);
                newest[KeyOf(position.Partition)] = position;
            }
        }

        uncommitted.Clear();
        if (newest.Count > 0)
        {
            await connector!.OnCommittedAsync([.. newest.Values], stopping.Token);
        }
    }

    /// <summary>Stores an offset without telling the task.</summary>
    public void SetOffset(SourcePosition position) => offsets[KeyOf(position.Partition)] =
        position.Offset?.ToDictionary(static member => member.Key, static member => PositionMember.RoundTrip(member.Key, member.Value));

    /// <summary>Returns a stored offset as a task would read it, after a round trip through JSON.</summary>
    public IReadOnlyDictionary<string, object?>? GetOffset(IReadOnlyDictionary<string, object?> partition) =>
        offsets.GetValueOrDefault(KeyOf(partition));

    /// <summary>Stops the task without a commit. The next read starts a new instance at the stored offsets.</summary>
    public async Task StopAsync()
    {
        await stopping.CancelAsync();
        if (next is not null)
        {
            // A read has already reported the task's failure, if the test waited for it.
            await Task.WhenAny(next).WaitAsync(TimeSpan.FromMinutes(1));
        }

        await (batches?.DisposeAsync() ?? default);
        await (connector?.DisposeAsync() ?? default);
        (next, batches, connector, stopping) = (null, null, null, new());
        Problems.Clear();
        uncommitted.Clear();
        transaction.Clear();
    }

    /// <summary>Stops the task.</summary>
    public async ValueTask DisposeAsync() => await StopAsync();

    /// <summary>Returns whether the next read would return without waiting. Unlike a read, it never throws a timeout of its own.</summary>
    internal async Task<bool> WaitForBatchAsync(TimeSpan timeout)
    {
        Task pending = next ??= Task.Run(MoveNextAsync);
        await pending.WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return pending.IsCompleted;
    }

    /// <summary>Returns a journal of the task, which outlives a stop.</summary>
    internal MemoryJournal Journal(string topic) => journals.GetOrAdd(topic, static _ => new());

    private static string KeyOf(IReadOnlyDictionary<string, object?> partition) =>
        JsonSerializer.Serialize(partition.OrderBy(static member => member.Key, StringComparer.Ordinal));

    private void EndTransaction(SourceTransactionAction action)
    {
        if (action != SourceTransactionAction.Continue)
        {
            uncommitted.AddRange(action == SourceTransactionAction.Commit ? transaction : []);
            transaction.Clear();
        }
    }

    private async Task<bool> MoveNextAsync()
    {
        if (batches is null)
        {
            var assignment = await PluginHarness.PlanOneTaskAsync(create, stopping.Token);
            connector = create();
            var task = new StoredOffsetContext(this) { Assignment = assignment, IsExactlyOnce = IsExactlyOnce, OpenJournal = Journal };
            batches = connector.ReadAsync(task, stopping.Token).GetAsyncEnumerator(stopping.Token);
        }

        return await batches.MoveNextAsync();
    }

    private sealed class StoredOffsetContext(SourceHarness harness) : SourceTaskContext
    {
        public override void SetProblem(string subject, string? problem)
        {
            if (problem is null)
            {
                harness.Problems.TryRemove(subject, out _);
            }
            else
            {
                harness.Problems[subject] = problem;
            }
        }

        public override ValueTask<IReadOnlyDictionary<string, object?>?> GetOffsetAsync(
            IReadOnlyDictionary<string, object?> partition, CancellationToken cancellationToken) => new(harness.GetOffset(partition));
    }
}
