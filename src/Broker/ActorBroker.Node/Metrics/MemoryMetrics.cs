using System.Diagnostics.Metrics;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Metrics;

namespace ActorBroker.Node.Metrics;

/// <summary>Exposes the memory budget and its largest holders.</summary>
internal static class MemoryMetrics
{
    private const int MaxUsers = 50;

    public static void Declare(NodeMeters meters, MemoryBudget? budget)
    {
        if (budget is null)
        {
            return;
        }

        var meter = meters.Create("ActorBroker.Memory");
        meter.CreateObservableGauge("actorbroker.memory.limit.bytes", () => budget.Plan.LimitBytes,
            description: "The memory of the container or machine, or limits.memory");
        meter.CreateObservableGauge("actorbroker.memory.shared.bytes", () => budget.SharedBytes,
            description: "The memory that users and services share");
        meter.CreateObservableGauge("actorbroker.memory.used.bytes", ByUse, description: "Leased memory, by use");
        meter.CreateObservableGauge("actorbroker.memory.held.bytes", ByHolder, description: "The largest holders' memory, by user and use");
        meter.CreateObservableGauge("actorbroker.memory.sockets", Sockets,
            description: "File descriptors of the users with the most connections, by user");
        meter.CreateObservableCounter("actorbroker.memory.denials", () => budget.Denials,
            description: "Times that a holder had to wait for memory or was refused");
        meter.CreateObservableCounter("actorbroker.memory.forgotten.producers", () => budget.ForgottenProducers,
            description: "Times that a partition forgot an idle producer early, because memory was short");

        IEnumerable<Measurement<long>> ByUse() => Enum.GetValues<MemoryUse>()
            .Select(use => new Measurement<long>(budget.BytesOf(use), Label("use", $"{use}".ToLowerInvariant())));

        IEnumerable<Measurement<long>> ByHolder() => MemoryReport.Of(budget).Holders
            .Select(static one => new Measurement<long>(one.Bytes, Label("user", one.User), Label("use", one.Use)));

        IEnumerable<Measurement<long>> Sockets() => budget.ListAccounts().Where(static one => one.Sockets > 0)
            .OrderByDescending(static one => one.Sockets).Take(MaxUsers)
            .Select(static one => new Measurement<long>(one.Sockets, Label("user", one.Principal)));
    }

    private static KeyValuePair<string, object?> Label(string name, string value) => new(name, value);
}
