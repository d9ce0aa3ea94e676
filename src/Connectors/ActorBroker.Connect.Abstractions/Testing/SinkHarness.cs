namespace ActorBroker.Connect.Testing;

/// <summary>Runs one sink task on partitions in memory. The task starts at the first write.</summary>
/// <param name="create">Creates a configured connector, usually with <see cref="PluginHarness.Create"/>.</param>
public sealed class SinkHarness(Func<SinkConnector> create) : IAsyncDisposable
{
    private readonly List<SinkRecord> _log = [];
    private readonly Dictionary<SinkPartition, long> _ends = [];
    private readonly Dictionary<SinkPartition, long> _positions = [];
    private readonly Dictionary<SinkPartition, long> _seeks = [];
    private readonly Dictionary<SinkPartition, SinkCheckpoint> _committed = [];
    private readonly List<(SinkRecord, Exception)> _deadLetters = [];
    private SinkConnector? _connector;
    private bool _commitRequested;

    /// <summary>When the token of a write or commit is cancelled. The default is one minute.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>Acts like <c>errors.tolerance=all</c>: reported records go to <see cref="DeadLetters"/> and fail nothing.</summary>
    public bool ToleratesErrors { get; init; }

    /// <summary>The records that the task has reported.</summary>
    public IReadOnlyList<(SinkRecord Record, Exception Cause)> DeadLetters => _deadLetters;

    /// <summary>The committed offsets.</summary>
    public IReadOnlyDictionary<SinkPartition, SinkCheckpoint> Committed => _committed;

    /// <summary>
    /// Appends records, and delivers all that the task has not accepted yet as one batch. The task's exceptions propagate, so
    /// call this again without records to retry. The partition defaults to 0, and the offset to the next one.
    /// </summary>
    public async Task WriteAsync(params IEnumerable<ConnectRecord> records)
    {
        foreach (var record in records)
        {
            var origin = new SinkPartition(record.Topic, record.Partition ?? 0);
            var offset = record.Offset ?? _ends.GetValueOrDefault(origin);
            _log.Add(new(record with { Partition = origin.Partition, Offset = offset }, origin, offset));
            _ends[origin] = offset + 1;
        }

        using var deadline = new CancellationTokenSource(Timeout);
        var connector = await AssignAsync(deadline.Token);
        ApplySeeks();
        var batch = _log.FindAll(record => record.Offset >= _positions[record.Origin]);
        await connector.WriteAsync(batch, deadline.Token);
        batch.ForEach(record => _positions[record.Origin] = record.Offset + 1);
        ApplySeeks();
        if (_commitRequested)
        {
            await CommitAsync();
        }
    }

    /// <summary>Flushes the task, and commits the offsets that it allows.</summary>
    public async Task CommitAsync()
    {
        using var deadline = new CancellationTokenSource(Timeout);
        _commitRequested = false;
        var offsets = new Dictionary<SinkPartition, long>(_positions);
        await (_connector?.FlushAsync(offsets, deadline.Token) ?? default);
        foreach (var (partition, offset) in offsets)
        {
            _committed[partition] = new(offset, "");
        }
    }

    /// <summary>Stops the task without a flush. The next write starts a new instance at the committed offsets.</summary>
    public async Task StopAsync()
    {
        await using var connector = _connector;
        SinkPartition[] partitions = [.. _positions.Keys];
        _connector = null;
        _positions.Clear();
        _seeks.Clear();
        using var deadline = new CancellationTokenSource(Timeout);
        await (connector?.CloseAsync(partitions, deadline.Token) ?? default);
    }

    /// <summary>Stops the task.</summary>
    public async ValueTask DisposeAsync() => await StopAsync();

    private async Task<SinkConnector> AssignAsync(CancellationToken cancellationToken)
    {
        if (_connector is null)
        {
            var task = new InMemorySinkContext(this) { Assignment = await PluginHarness.PlanOneTaskAsync(create, cancellationToken) };
            _connector = create();
            await _connector.StartAsync(task, cancellationToken);
        }

        var added = _ends.Keys.Except(_positions.Keys).ToList();
        if (added.Count > 0)
        {
            await _connector.OpenAsync(added, cancellationToken);
            added.ForEach(partition => _positions[partition] = _committed.GetValueOrDefault(partition).Offset);
        }

        return _connector;
    }

    private void ApplySeeks()
    {
        foreach (var (partition, offset) in _seeks)
        {
            _positions[partition] = offset;
        }

        _seeks.Clear();
    }

    private sealed class InMemorySinkContext(SinkHarness harness) : SinkTaskContext
    {
        public override void Seek(SinkPartition partition, long offset) => harness._seeks[partition] = offset;

        public override void RequestCommit() => harness._commitRequested = true;

        public override ValueTask ReportAsync(SinkRecord record, Exception cause, CancellationToken cancellationToken)
        {
            if (!harness.ToleratesErrors)
            {
                return ValueTask.FromException(cause);
            }

            harness._deadLetters.Add((record, cause));
            return default;
        }

        public override ValueTask<SinkCheckpoint?> GetCheckpointAsync(SinkPartition partition, CancellationToken cancellationToken) =>
            new(harness._committed.TryGetValue(partition, out var checkpoint) ? checkpoint : (SinkCheckpoint?)null);

        public override ValueTask CommitAsync(SinkPartition partition, SinkCheckpoint checkpoint, CancellationToken cancellationToken)
        {
            harness._committed[partition] = checkpoint;
            return default;
        }
    }
}
