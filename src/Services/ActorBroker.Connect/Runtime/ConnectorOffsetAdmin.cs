using ActorBroker.Client;
using ActorBroker.Connect.Offsets;

namespace ActorBroker.Connect.Runtime;

/// <summary>Reads, alters and resets a connector's offsets for an operator (KIP-875).</summary>
internal sealed class ConnectorOffsetAdmin(ConnectorClients clients, PluginContext context)
{
    private readonly SinkOffsets group = new(clients.Admin, clients.Spec.SinkGroup);

    public async Task<IReadOnlyList<SourcePosition>> ReadAsync(CancellationToken cancellation)
    {
        if (clients.Spec.IsSink)
        {
            return await group.ReadAsync(cancellation);
        }

        await using var table = await clients.OpenOffsetsAsync(createsTopic: false, cancellation);
        await table.LoadAsync(cancellation);
        return [.. table.Partitions.Select(one => new SourcePosition(one, table.Find(one))).Where(static one => one.Offset is not null)];
    }

    public async Task<bool> AlterAsync(IReadOnlyList<SourcePosition>? positions, CancellationToken cancellation)
    {
        clients.Spec.ThrowIfInvalid();
        await using var connector = clients.Spec.Plugin.Create<Connector>(context);
        return connector is SinkConnector sink
            ? await AlterAsync(sink, positions, cancellation)
            : await AlterAsync((SourceConnector)connector, positions, cancellation);
    }

    private async Task<bool> AlterAsync(SinkConnector sink, IReadOnlyList<SourcePosition>? positions, CancellationToken cancellation)
    {
        positions ??= [.. (await group.ReadAsync(cancellation)).Select(static one => one with { Offset = null })];
        var offsets = SinkOffsets.Parse(positions);
        var isComplete = await sink.AlterOffsetsAsync(offsets, cancellation);
        await clients.Members.RemoveFromAsync(0, cancellation);
        await group.AlterAsync(offsets, cancellation);
        return isComplete;
    }

    private async Task<bool> AlterAsync(SourceConnector source, IReadOnlyList<SourcePosition>? positions, CancellationToken cancellation)
    {
        await using var table = await clients.OpenOffsetsAsync(createsTopic: true, cancellation);
        var producer = clients.Spec.IsExactlyOnce ? new KafkaProducer(clients.CreateSourceOptions(task: 0)) : null;
        try
        {
            await (producer?.InitTransactionsAsync(cancellation) ?? Task.CompletedTask);
            await table.LoadAsync(cancellation);
            positions ??= [.. table.Partitions.Select(static partition => new SourcePosition(partition, null))];
            var isComplete = await source.AlterOffsetsAsync(positions, cancellation);
            producer?.BeginTransaction();
            await table.CommitAsync(positions.Reverse().DistinctBy(static one => OffsetJson.IdOf(one.Partition)), producer, cancellation);
            await table.CopyAsync(cancellation);
            return isComplete;
        }
        finally
        {
            await (producer?.CloseAsync(cancellation) ?? default);
        }
    }
}
