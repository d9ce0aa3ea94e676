using System.Buffers;
using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.Catalogs;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Settings;

namespace ActorBroker.Connectors.Iceberg.Tables;

/// <summary>The catalog, the storage and the settings that a task's tables share. It connects on first use.</summary>
internal sealed class Lakehouse : IDisposable
{
    private const int MaxWarnings = 1000;

    private readonly HashSet<(TableName, string)> droppedFields = [];

    public Lakehouse(IcebergSinkOptions options, PluginContext context)
    {
        (Options, Context, Storage) = (options, context, new(options, context));
        Catalog = options.UsesNodeCatalog
            ? new NodeTableCatalog(options, FindPointers(context), Storage, context.Time)
            : new RestTableCatalog(options, context, Storage);
    }

    public IcebergSinkOptions Options { get; }

    public PluginContext Context { get; }

    public TableStorage Storage { get; }

    public ITableCatalog Catalog { get; }

    /// <summary>Gets the task, or null in the connector's own calls.</summary>
    public SinkTaskContext? Task { get; init; }

    /// <summary>Gets whether no task of release 0.5.0 can write the same tables.</summary>
    public bool IsUpgraded => Context.ServicesVersion >= 1;

    /// <summary>Gets or sets the buffer in which pages are assembled.</summary>
    public ArrayBufferWriter<byte> Scratch { get; set; } = new();

    public async Task<TableSession?> OpenAsync(TableName name, CancellationToken cancellationToken) =>
        await Catalog.LoadAsync(name, cancellationToken) is { } table ? new(this, table) : null;

    public ValueTask ConfirmLeaseAsync(CancellationToken cancellationToken) => Task?.ConfirmLeaseAsync(cancellationToken) ?? default;

    /// <summary>Logs each field once for each run of the task.</summary>
    public void WarnAboutDroppedField(TableName table, string field)
    {
        if (droppedFields.Count < MaxWarnings && droppedFields.Add((table, field)))
        {
            IcebergTrace.FieldDropped(Context.Logger, field, table.Text);
        }
    }

    public void ReportUnavailable(TableName table, string column) => Task?.SetProblem(
        $"column {column} of {table}",
        $"A change lacked an unchanged value of the column {column}, and {table} has no earlier row with its key. Restore the value with "
        + $"'actorbroker connectors verify SOURCE --sink {Context.ConnectorName} --repair', and restart the task to clear this notice. "
        + "To prevent this, set REPLICA IDENTITY FULL on the source table.");

    public void Dispose()
    {
        Catalog.Dispose();
        Storage.Dispose();
    }

    private static ITablePointers FindPointers(PluginContext context) =>
        context.Services?.GetService(typeof(ITablePointers)) as ITablePointers
        ?? throw new PluginSettingsException("iceberg.catalog.type", "A standalone worker has no built-in catalog. Use a REST catalog.");
}
