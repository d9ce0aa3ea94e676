using ActorBroker.Connect;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Events;
using ActorBroker.Connectors.MySql.History;
using ActorBroker.Connectors.MySql.Settings;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>The state that the snapshot and the stream share while the connector is connected. It does no I/O.</summary>
internal sealed class CaptureScope(MySqlCdcSettings settings, MySqlServerInfo server)
{
    public MySqlCdcSettings Settings { get; } = settings;

    public MySqlServerInfo Server { get; } = server;

    public MySqlRecordBuffer Records { get; } = new(settings);

    public SchemaHistory History { get; } =
        new(settings.Options.TopicPrefix, server.IsMariaDb, server.CreateCatalog, settings.Context.Time);

    public BinlogOffset Offset { get; set; } = new(new("", 0));

    /// <summary>
    /// Gets or sets whether all binlog connections receive MariaDB's statement texts, because the first offset counts them.
    /// </summary>
    public bool WantsStatements { get; set; }

    public static Dictionary<string, object?> PartitionOf(MySqlCdcOptions options) => new() { ["server"] = options.TopicPrefix };

    public TableConverter ConverterOf(MySqlTable table, string? alsoNeeded = null) =>
        new(Settings, table, Records.Schemas.Source, alsoNeeded);

    /// <summary>Returns the buffered records with the current offset.</summary>
    public SourceBatch TakeBatch(bool isPartial = false) =>
        new(Records.Take(), new SourcePosition(PartitionOf(Settings.Options), Offset.Store()))
    {
        IsPartial = isPartial,
        Transaction = isPartial || Offset.IsInTransaction ? SourceTransactionAction.Continue : SourceTransactionAction.Commit,
    };
}
