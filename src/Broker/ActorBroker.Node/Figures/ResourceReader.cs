using System.Diagnostics;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Figures;
using ActorBroker.Platform;
using ActorBroker.Server;

namespace ActorBroker.Node.Figures;

/// <summary>Measures this node's <see cref="NodeResources"/>.</summary>
internal static class ResourceReader
{
    public static NodeResources Read(Broker broker, MemoryBudget memory, TimeSpan uptime)
    {
        using var process = Process.GetCurrentProcess();
        var (self, directories) = (broker.NodeId, broker.DataDirectories);
        var cutOff = from link in broker.Cluster.Connectivity.CutLinks
                     where link.Waiting == self || link.Member == self
                     select (link.Waiting == self ? link.Member : link.Waiting).Value;
        return new(
            (long)uptime.TotalMilliseconds, memory.Plan.LimitBytes, Environment.WorkingSet,
            GC.GetTotalMemory(forceFullCollection: false), GC.GetGCMemoryInfo().TotalCommittedBytes,
            Enum.GetValues<MemoryUse>().ToDictionary(static use => $"{use}", memory.BytesOf),
            memory.ListAccounts().SelectMany(static account => account.Holders)
                .Any(static holder => holder is { Use: MemoryUse.Publishes, AwaitsSharedMemory: true }),
            directories.MinAvailableBytes, broker.Options.Storage.MinFreeBytes, directories.IsAnyFull,
            process.HandleCount, DescriptorBudget.Current.Limit, [.. cutOff.Distinct()]);
    }
}
