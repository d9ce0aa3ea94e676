using ActorBroker.Client;

namespace ActorBroker.Connect.Runtime;

/// <summary>Finds a table's topic and copies, by passing one of its rows through the connectors' transforms.</summary>
internal sealed class TablePlanner(VerifyJob job, InspectedConnector source, List<InspectedConnector> sinks, TopicScanner topics)
{
    public static string? ReasonToSkip(SourceTable table) =>
        table.SkipReason ?? (table.KeySchema is null ? "it has no key; set message.key.columns" : null);

    /// <param name="isSelected">Whether the table is compared. Others are planned only to see whether they share a destination.</param>
    /// <exception cref="NotSupportedException">The table cannot be compared.</exception>
    public async Task<PlannedTable> PlanAsync(ISourceTables tables, SourceTable table, bool isSelected, CancellationToken cancellation)
    {
        var isReadable = ReasonToSkip(table) is null;
        var original = !isReadable ? null : await tables.ReadAsync(table, cancellation).SelectMany(static batch => batch)
            .FirstOrDefaultAsync(record => source.Pipeline.Apply(record) is not null, cancellation);
        var sample = source.Pipeline.Apply(original);
        var routed = sample ?? source.Pipeline.Apply(RoutingProbe.Create(table, source.Spec.Plugin.Entry.Name.Contains(".mongodb.")));
        var topic = routed?.Topic ?? table.Topic;
        if (isSelected && isReadable)
        {
            job.DemandRead(topic);
            sample ??= await ReadFirstRowAsync(topic, cancellation);
        }

        var keys = new ChangeRows(null);
        var plan = new PlannedTable(table, topic, sample, [.. job.IgnoredColumns, .. MetadataOf(sample)])
        {
            KeepsKeys = original is null || ChangeRows.IsDocument(original)
                || keys.ReadKey(original.Key).SequenceEqual(keys.ReadKey(sample!.Key)),
        };
        foreach (var sink in sinks.Where(sink => routed is not null && sink.Reads(topic)))
        {
            var received = (sample is null
                    ? sink.Pipeline.Apply(routed)
                    : await TableVerification.RelayAsync(source, sample, sink, new(), cancellation))
                ?? throw new NotSupportedException($"the transforms of {sink.Spec.Name} drop its rows");
            await using var copy = await ((IVerifiableSink)sink.Plugin).OpenCopyAsync(received, cancellation);
            plan.Copies.Add((sink, copy.Name, received));
            plan.IgnoredColumns.UnionWith(MetadataOf(received));
        }

        return plan;

        IEnumerable<string> MetadataOf(ConnectRecord? record) => original is null ? [] : ChangeRows.FindMetadata(original, record!);
    }

    private async Task<ConnectRecord?> ReadFirstRowAsync(string topic, CancellationToken cancellation)
    {
        var ends = await topics.ListOffsetsAsync(topic, OffsetSpec.Latest, cancellation);
        foreach (var (partition, start) in await topics.ListOffsetsAsync(topic, OffsetSpec.Earliest, cancellation))
        {
            var batches = topics.ReadAsync(partition, start, ends.GetValueOrDefault(partition), cancellation);
            await foreach (var consumed in batches.SelectMany(static batch => batch))
            {
                var record = await source.Pipeline.ReadAsync(consumed, cancellation);
                if (record.Key.Value is not null && new ChangeRows(null).Read(record).Values is not null)
                {
                    return record;
                }
            }
        }

        return null;
    }
}
