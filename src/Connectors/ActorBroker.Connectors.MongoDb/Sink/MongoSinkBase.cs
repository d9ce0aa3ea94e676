using ActorBroker.Connect;
using ActorBroker.Connectors.MongoDb.Client;
using ActorBroker.Connectors.MongoDb.Source;
using MongoDB.Driver;

namespace ActorBroker.Connectors.MongoDb.Sink;

/// <summary>The task of both sinks. It buffers nothing: a batch is acknowledged by MongoDB when <see cref="WriteAsync"/> returns.</summary>
internal abstract class MongoSinkBase<TOptions> : SinkConnector<TOptions>
    where TOptions : class
{
    private SinkTaskContext task = null!;
    private MongoBatchWriter? writer;

    public override bool ReadsCommitted => true;

    protected MongoEndpoint Endpoint { get; set; } = null!;

    protected PositionIds Ids => field ??= new(Context.ConnectorName);

    public override Task ValidateAsync(CancellationToken cancellationToken) =>
        Endpoint.ValidateAsync(connection => connection.RunAdminAsync("ping", cancellationToken));

    public override ValueTask StartAsync(SinkTaskContext task, CancellationToken cancellationToken)
    {
        (this.task, writer) = (task, new(Endpoint, PlanOf, task, Context));
        return default;
    }

    public override async ValueTask OpenAsync(IReadOnlyList<SinkPartition> partitions, CancellationToken cancellationToken)
    {
        foreach (var topic in partitions.GroupBy(static partition => partition.Topic))
        {
            var id = await task.GetTopicIdAsync(topic.Key, cancellationToken);
            topic.ToList().ForEach(partition => Ids.Open(partition, id));
        }
    }

    public override ValueTask WriteAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken) =>
        new(writer!.WriteAsync(records, cancellationToken));

    public override ValueTask CloseAsync(IReadOnlyList<SinkPartition> partitions, CancellationToken cancellationToken)
    {
        partitions.ToList().ForEach(Ids.Close);
        return default;
    }

    public override ValueTask DisposeAsync()
    {
        writer?.Dispose();
        return base.DisposeAsync();
    }

    protected static Action<MongoClientSettings> RequireAcknowledgements(string setting) => client => MongoSourceSettings.Require(
        client.WriteConcern.IsAcknowledged, setting, "With w=0, failed writes would be lost without an error. Use w=1 or w=majority.");

    protected abstract TopicWritePlan PlanOf(string topic);
}
