using ActorBroker.Connect;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Events;
using ActorBroker.Connectors.MySql.History;
using ActorBroker.Connectors.MySql.Settings;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>The state that the snapshot and the stream share while the connector is connected. It does no I/O.</summary>
internal sealed class CaptureScope(MySqlCdcSettings settings, MySqlServerInfo server)
{
    private SourcePosition? start;

    public MySqlCdcSettings Settings { get; } = settings;

    public MySqlServerInfo Server { get; } = server;

    public MySqlRecordBuffer Records { get; } = new(settings);

    public SchemaHistory History { get; } =
        new(settings.Options.TopicPrefix, server.IsMariaDb, server.CreateCatalog, settings.Context.Time) { HasGtids = server.HasGtids };

    public BinlogOffset Offset { get; set; } = new(new("", 0));

    /// <summary>
    /// Gets or sets whether all binlog connections receive MariaDB's statement texts, because the first offset counts them.
    /// </summary>
    public bool WantsStatements { get; set; }

    /// <summary>Gets or sets the number of definitions that were replaced with the server's.</summary>
    public int Corrections { get; set; }

    /// <summary>Gets or sets the <see cref="BinlogOffset.Created"/> of the file that the stream is reading.</summary>
    public string? FileStamp { get; set; }

    public static Dictionary<string, object?> PartitionOf(MySqlCdcOptions options) => new() { ["server"] = options.TopicPrefix };

    public TableConverter ConverterOf(MySqlTable table, string? alsoNeeded = null) =>
        new(Settings, table, Records.Schemas.Source, alsoNeeded);

    /// <summary>Returns the buffered records with the current offset.</summary>
    public SourceBatch TakeBatch(bool isPartial = false) => new(Records.Take(), CurrentPosition())
    {
        IsPartial = isPartial,
        Start = Interlocked.Exchange(ref start, null),
        OnDelivered = Settings.Requests.TakeCallback(),
        Transaction = isPartial || Offset.IsInTransaction ? SourceTransactionAction.Continue : SourceTransactionAction.Commit,
    };

    /// <summary>Ties the offset to the file that the stream is reading, after it has moved there.</summary>
    public void StampOffset()
    {
        Offset.Server = Server.Identity;
        Offset.Created = FileStamp;
    }

    /// <summary>Has the current offset stored before the next batch is sent.</summary>
    public void MarkStart() => start = CurrentPosition();

    private SourcePosition CurrentPosition() => new(PartitionOf(Settings.Options), Settings.Gaps.Store(Offset.Store()));
}
