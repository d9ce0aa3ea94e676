namespace ActorBroker.Connectors.MySql.Binlog;

internal enum BinlogOutcome
{
    Open,
    Committed,
    RolledBack,
    Prepared,
    CommitsPrepared,
    RollsBackPrepared,
}

/// <summary>A transaction or a single statement, with its events if they fit in memory.</summary>
internal sealed class BinlogTransaction
{
    private const int EventOverheadBytes = 48;

    private readonly List<(int First, int Last)> undone = [];
    private readonly List<BinlogEvent> events = [];
    private byte[] block = [];
    private int used;

    public GtidEvent Header { get; private set; }

    public string File { get; private set; } = "";

    /// <summary>Gets the position of the first event, from which the server can send the transaction again.</summary>
    public long Start { get; private set; }

    /// <summary>Gets or sets the position of BEGIN, which offsets name.</summary>
    public long Begin { get; set; }

    public long End { get; private set; }

    public uint Seconds { get; private set; }

    public uint ServerId { get; private set; }

    /// <summary>Gets or sets whether BEGIN or its equivalent was read. Otherwise, the first statement is the only one.</summary>
    public bool HasBegun { get; set; }

    public uint? Thread { get; set; }

    public string? Xid { get; set; }

    public BinlogOutcome Outcome { get; set; }

    public int EventCount { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Gets the events, or null if they were too large and must be read again.</summary>
    public List<BinlogEvent>? Events => events.Count == EventCount ? events : null;

    public void Reset(string file, in BinlogEvent first, GtidEvent header)
    {
        (Header, File, Start, Begin, ServerId, HasBegun) = (header, file, first.Start, first.Start, first.ServerId, header.IsBegin);
        (Thread, Xid, Outcome, EventCount, Bytes, used) = (null, null, BinlogOutcome.Open, 0, 0, 0);
        events.Clear();
        undone.Clear();
    }

    public void Add(in BinlogEvent next, long maxBytes)
    {
        if (Events is not null && (Bytes += next.Body.Length + EventOverheadBytes) <= maxBytes)
        {
            events.Add(next with { Body = Copy(next.Body.Span) });
        }
        else
        {
            Release();
        }

        (End, Seconds) = (next.End, next.Seconds);
        EventCount++;
    }

    /// <summary>Frees the events.</summary>
    public void Release()
    {
        events.Clear();
        events.TrimExcess();
        (Bytes, block, used) = (0, [], 0);
    }

    /// <summary>Marks the events from a savepoint on as rolled back.</summary>
    public void UndoFrom(int first)
    {
        while (undone is [.., var last] && last.First >= first)
        {
            undone.RemoveAt(undone.Count - 1);
        }

        undone.Add((first, EventCount));
    }

    public bool IsUndone(int index)
    {
        if (undone.Count == 0)
        {
            return Outcome == BinlogOutcome.RolledBack;
        }

        var before = ~undone.BinarySearch((index, int.MaxValue)) - 1;
        return Outcome == BinlogOutcome.RolledBack || (before >= 0 && index <= undone[before].Last);
    }

    private ReadOnlyMemory<byte> Copy(ReadOnlySpan<byte> body)
    {
        const int MaxBlockBytes = 64 << 10;
        if (body.Length > MaxBlockBytes / 2)
        {
            return body.ToArray();
        }

        if (body.Length > block.Length - used)
        {
            (block, used) = (new byte[Math.Min(MaxBlockBytes, 2 * Math.Max(block.Length, body.Length))], 0);
        }

        body.CopyTo(block.AsSpan(used));
        used += body.Length;
        return block.AsMemory(used - body.Length, body.Length);
    }
}
