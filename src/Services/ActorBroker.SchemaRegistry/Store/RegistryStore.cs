using ActorBroker.SchemaRegistry.Decisions;

namespace ActorBroker.SchemaRegistry.Store;

/// <summary>The parts of a running registry.</summary>
internal sealed class RegistryStore : IDisposable
{
    public RegistryStore(ServiceContext context, CancellationToken stopping)
    {
        var logger = context.Loggers.CreateLogger("ActorBroker.SchemaRegistry");
        Context = context;
        Reader = new RegistryReader(context, logger, stopping);
        Writer = new RegistryWriter(context, Reader, Work, logger);
        Reader.Mirrors = Mirrors = new MirroredRegistries(context, Reader, Writer, stopping);

        var meter = context.Meters.Create("ActorBroker.SchemaRegistry");
        meter.CreateObservableGauge(
            "actorbroker.registry.versions", () => Reader.State.BySubject.Count,
            description: "Schema versions, including soft-deleted ones");
        meter.CreateObservableGauge(
            "actorbroker.registry.offset", () => Reader.State.Position, description: "Offset up to which the schemas topic is loaded");
        meter.CreateObservableGauge(
            "actorbroker.registry.skipped.records", () => Reader.State.SkippedCount, description: "Invalid records in the schemas topic");
        meter.CreateObservableGauge(
            "actorbroker.registry.writer", () => Reader.Topic.Locate()?.Leader == context.NodeId ? 1 : 0,
            description: "1 on the node that writes");
        meter.CreateObservableCounter("actorbroker.registry.writes", () => Writer.Writes, description: "Changes that this node committed");
    }

    public ServiceContext Context { get; }

    public RegistryReader Reader { get; }

    public RegistryWriter Writer { get; }

    public MirroredRegistries Mirrors { get; }

    public StoredSchemaParser Parser { get; } = new();

    /// <summary>Gets the gate for parsing and checking, which bounds the CPU and memory that concurrent requests use.</summary>
    public RegistryGate Work { get; } = new(Math.Clamp(Environment.ProcessorCount / 2, 2, 4));

    public void Dispose() => Reader.Dispose();
}
