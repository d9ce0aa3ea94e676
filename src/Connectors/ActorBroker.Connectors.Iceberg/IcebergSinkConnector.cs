using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.Catalogs;
using ActorBroker.Connectors.Iceberg.Settings;
using ActorBroker.Connectors.Iceberg.Sink;
using ActorBroker.Connectors.Iceberg.Tables;
using ActorBroker.Connectors.Iceberg.Verification;

namespace ActorBroker.Connectors.Iceberg;

/// <summary>Writes records to Apache Iceberg tables, exactly once. See docs/connectors/iceberg.md.</summary>
[Plugin("org.apache.iceberg.connect.IcebergSinkConnector", "io.tabular.iceberg.connect.IcebergSinkConnector")]
internal sealed class IcebergSinkConnector : SinkConnector<IcebergSinkOptions>, IVerifiableSink
{
    private Lakehouse? lake;
    private IcebergTask running = null!;

    public override bool ReadsCommitted => true;

    internal override bool NeedsExactNumbers => true;

    public override async Task ValidateAsync(CancellationToken cancellationToken)
    {
        using var trial = new Lakehouse(Options, Context);
        try
        {
            await ((trial.Catalog as RestTableCatalog)?.ConnectAsync(cancellationToken) ?? Task.CompletedTask);
        }
        catch (Exception error) when (error is IOException or RetriableConnectException)
        {
            throw new PluginSettingsException("iceberg.catalog.uri", $"Failed to connect to the catalog. {error.Message}");
        }
    }

    public override ValueTask StartAsync(SinkTaskContext task, CancellationToken cancellationToken)
    {
        lake = new(Options, Context) { Task = task };
        running = new(lake, task);
        return default;
    }

    public override ValueTask OpenAsync(IReadOnlyList<SinkPartition> partitions, CancellationToken cancellationToken) =>
        new(running.OpenAsync(partitions, cancellationToken));

    public override ValueTask WriteAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken) =>
        new(running.WriteAsync(records, cancellationToken));

    public override ValueTask FlushAsync(IDictionary<SinkPartition, long> offsets, CancellationToken cancellationToken) =>
        new(running.FlushAsync(offsets, cancellationToken));

    public override ValueTask CloseAsync(IReadOnlyList<SinkPartition> partitions, CancellationToken cancellationToken)
    {
        running.Close(partitions);
        return default;
    }

    /// <summary>Makes the listed tables forget offsets that are moved back, so that they accept those records again.</summary>
    public override async Task<bool> AlterOffsetsAsync(
        IReadOnlyDictionary<SinkPartition, long?> offsets, CancellationToken cancellationToken)
    {
        using var tables = new Lakehouse(Options, Context);
        foreach (var name in Options.Tables.Append(Options.DeadLetterTable).Where(static name => name != ""))
        {
            if (await tables.OpenAsync(new(name), cancellationToken) is { } session && session.ReadOffsets().Any(IsMovedBack))
            {
                var change = new SnapshotChange("append");
                await session.CommitAsync(change, session.Metadata, _ =>
                {
                    session.SetOffsets(change, session.ReadOffsets().Where(entry => !IsMovedBack(entry)).ToDictionary());
                    return true;
                }, cancellationToken);
            }
        }

        return !Options.IsDynamic;

        bool IsMovedBack(KeyValuePair<SinkPartition, TableOffset> stored) =>
            offsets.TryGetValue(stored.Key, out var offset) && !(offset >= stored.Value.Next);
    }

    public Task<ICopyTable> OpenCopyAsync(ConnectRecord sample, CancellationToken cancellationToken) =>
        Task.FromResult<ICopyTable>(new IcebergCopy(Options, Context, sample));

    public override ValueTask DisposeAsync()
    {
        lake?.Dispose();
        return base.DisposeAsync();
    }

    internal override string DescribeOffset(SinkPartition partition, long offset) => running.DescribeOffset(partition);

    protected override void Configure() => IcebergSettingChecks.Run(Options, Context);
}
