using System.Diagnostics.Metrics;
using System.Reflection;
using System.Runtime.CompilerServices;
using ActorBroker.Monitoring;

namespace ActorBroker.Tests.Monitoring;

/// <summary>A node that tells all its figures, with what tests ask about them.</summary>
public sealed class MonitoredNode : IAsyncLifetime
{
    private readonly HttpClient client = new() { Timeout = Eventually.Deadline };

    public RunningNode Node { get; } = new() { Settings = ["actorbroker.metrics.listener=127.0.0.1:0", "actorbroker.audit.file=/dev/null"] };

    /// <summary>All metrics that a node can have, without those of the runtime.</summary>
    public IReadOnlyList<(string Name, MetricKind Kind, string Description)> Metrics { get; private set; } = [];

    public async Task InitializeAsync()
    {
        await Node.InitializeAsync();
        BeginAllMeters();

        // Other tests run nodes in this process too, with links or connectors whose metrics are documented elsewhere.
        using var all = new MetricsCollector(Node.Parts.Start.Meters);
        Metrics = [.. all.Metrics.Where(static metric => !metric.Name.StartsWith("dotnet_", StringComparison.Ordinal)).Distinct()];
    }

    public async Task DisposeAsync()
    {
        client.Dispose();
        await Node.DisposeAsync();
    }

    public Task<string> ScrapeAsync() => client.GetStringAsync(Node.MetricsAddress);

    /// <summary>Meters of the whole process begin when their class is used first.</summary>
    private static void BeginAllMeters()
    {
        const BindingFlags fields = BindingFlags.Static | BindingFlags.NonPublic | BindingFlags.Public;
        var ours = AppDomain.CurrentDomain.GetAssemblies().Where(static assembly => assembly.GetName().Name!.StartsWith("ActorBroker.", StringComparison.Ordinal));
        foreach (var type in ours.SelectMany(static assembly => assembly.GetTypes()).Where(static type => !type.ContainsGenericParameters && type.GetFields(fields).Any(static field => field.FieldType == typeof(Meter))))
        {
            RuntimeHelpers.RunClassConstructor(type.TypeHandle);
        }
    }
}
