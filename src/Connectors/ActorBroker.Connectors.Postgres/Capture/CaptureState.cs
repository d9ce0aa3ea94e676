using ActorBroker.Connect;
using ActorBroker.Connectors.Postgres.Events;
using ActorBroker.Connectors.Postgres.Settings;

namespace ActorBroker.Connectors.Postgres.Capture;

/// <summary>The state of a task that outlives its connections.</summary>
internal sealed class CaptureState(CdcSettings settings, SourceTaskContext task)
{
    private readonly Lock gate = new();
    private readonly SlotDelay delay = new(settings.Options.FlushDelay);
    private readonly long createdAt = settings.Context.Time.GetTimestamp();
    private WalStream? stream;
    private long confirmed;
    private SourcePosition? start;

    public CdcSettings Settings => settings;

    public SourceTaskContext Task => task;

    public bool IsExactlyOnce => task.IsExactlyOnce;

    public bool DefinesTransactions { get; } = "connector".Equals(
        settings.Context.ConnectorSettings.GetValueOrDefault("transaction.boundary")?.Trim(), StringComparison.OrdinalIgnoreCase);

    public Dictionary<string, object?> Partition { get; } = new() { ["server"] = settings.Options.TopicPrefix };

    public ChangeRecordBuffer Records { get; } = new(settings);

    public CaptureOffset Offset { get; set; } = new();

    /// <summary>Gets the offset of the last batch, from which a new connection resumes.</summary>
    public IReadOnlyDictionary<string, object?>? Yielded { get; private set; }

    /// <summary>Gets whether the last batch ended inside a database transaction, or inside a table that cannot be resumed.</summary>
    public bool IsMidTransaction { get; private set; }

    public CatalogWatch Watch { get; } = new(settings, task);

    /// <summary>Has the current offset stored before the next batch is sent.</summary>
    public void MarkStart() => start = new(Partition, settings.Gaps.Store(Offset.ToStored()));

    public SourceBatch TakeBatch(bool isMidTable = false)
    {
        Yielded = settings.Gaps.Store(Offset.ToStored());
        IsMidTransaction = isMidTable || Offset.Partial is not null;
        var (sequences, isReplay) = (Records.CopySequences(), Offset.ReplayUntil > 0);
        Offset.ReplayUntil = Offset.ReplayUntil > Offset.Commit ? Offset.ReplayUntil : 0;
        return new(Records.Take(), new SourcePosition(Partition, Yielded))
        {
            Sequences = sequences,
            IsReplay = isReplay,
            IsPartial = isMidTable,
            Start = Interlocked.Exchange(ref start, null),
            OnDelivered = settings.Requests.TakeCallback(),
            Transaction = IsMidTransaction ? SourceTransactionAction.Continue : SourceTransactionAction.Commit,
        };
    }

    /// <summary>Lets the server release the WAL before a stored LSN. This method is thread-safe.</summary>
    /// <param name="newStream">Replaces the stream through which the server is notified.</param>
    public void Confirm(long lsn, WalStream? newStream = null)
    {
        lock (gate)
        {
            (confirmed, stream) = (Math.Max(confirmed, lsn), newStream ?? stream);
            if (settings.Options.FlushMode != "manual")
            {
                stream?.Confirm(delay.LsnToReport(confirmed, settings.Context.Time.GetElapsedTime(createdAt)));
            }
        }
    }

    /// <summary>Confirms the LSNs whose delay has elapsed.</summary>
    public void ConfirmDue() => Confirm(0);
}
