using ActorBroker.Connect.Offsets;
using ActorBroker.Model;

namespace ActorBroker.Connect.Runtime;

/// <summary>An instance of a connector and its pipeline that runs no task.</summary>
internal sealed record InspectedConnector(
    TaskRuntime Runtime, ConnectorSetup Setup, ConnectorSpec Spec, Connector Plugin, RecordPipeline Pipeline) : IAsyncDisposable
{
    /// <summary>Gets whether the converters lose the records' types, so that a sink sees other values than the source emits.</summary>
    public bool DropsTypes { get; } = Spec.Pipeline.Converters.Any(static one => one.Key != ConverterRole.Header
        && (one.Value.Entry.Name.Split('.')[^1] is not ("JsonConverter" or "AvroConverter" or "JsonSchemaConverter")
            || "false".Equals(one.Value.Settings.GetValueOrDefault("schemas.enable")?.Trim(), StringComparison.OrdinalIgnoreCase)));

    /// <exception cref="NotSupportedException">The connector is not a <typeparamref name="TRole"/>.</exception>
    public static async Task<InspectedConnector> OpenAsync<TRole>(TaskRuntime runtime, ConnectorSetup setup, string role)
    {
        var spec = new ConnectorSpec(runtime, setup.Context);
        spec.ThrowIfInvalid();
        var plugin = spec.Plugin.Create<Connector>(setup.Context);
        try
        {
            var context = setup.Context with { NeedsExactNumbers = plugin is not SinkConnector { NeedsExactNumbers: false } };
            return plugin is TRole
                ? new(runtime, setup, spec, plugin, await RecordPipeline.CreateAsync(spec.Pipeline, context))
                : throw new NotSupportedException($"Connector {spec.Name} cannot be verified, because it is not {role}.");
        }
        catch
        {
            await plugin.DisposeAsync();
            throw;
        }
    }

    public bool Reads(string topic) => Spec.Sink.Topics.Contains(topic) || Spec.TopicPattern?.IsMatch(topic) == true;

    public async Task<Dictionary<TopicPartition, long>> ReadCommittedAsync(CancellationToken cancellation) =>
        SinkOffsets.Parse(await Runtime.ReadOffsetsAsync(Setup, cancellation))
            .ToDictionary(static one => SinkProgress.ToKafka(one.Key), static one => one.Value ?? 0);

    public async ValueTask DisposeAsync()
    {
        await Pipeline.DisposeAsync();
        await Plugin.DisposeAsync();
    }
}
