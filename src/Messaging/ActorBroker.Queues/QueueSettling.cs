using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues;

/// <summary>Lets a test that has advanced the clock wait for expired messages, due messages and unused queues.</summary>
internal static class QueueSettling
{
    /// <summary>Makes each of the node's queues act on the current time, and describes one that still has work; null if none has.</summary>
    public static async Task<string?> FindBusyAsync(QueueService service)
    {
        try
        {
            await service.Topology.GetCurrentAsync().ConfigureAwait(false);
            service.Hosts.Maintain();
            service.MaintainPushes();
            var stats = await Task.WhenAll(service.Hosts.All.Select(async host => (
                host,
                Stats: host.IsRetired ? null : await DescribeAsync(service, host.Queue).ConfigureAwait(false)))).ConfigureAwait(false);
            return stats.Where(one => service.Topology.State.Contains(one.host.Queue)
                    && (one.host.IsRetired || (one.Stats is { Problem: null } && (one.Stats.PendingDeadLetters > 0 || one.host.IsBehind))))
                .Select(static one => one.host.Queue.Name.AsQueue).FirstOrDefault() ?? service.Pushes?.FindBusy();
        }
        catch (QueueException)
        {
            // Nothing happens until the test ends the fault.
            return null;
        }
    }

    /// <summary>Returns the earliest deadline of the node's queues after a time.</summary>
    public static long FindDeadlineMs(QueueService service, long afterMs) =>
        service.Hosts?.All.Select(static host => host.DeadlineMs).Where(atMs => atMs > afterMs)
            .Append(service.Pushes?.FindDeadlineMs(afterMs) ?? long.MaxValue).Min()
        ?? long.MaxValue;

    private static async Task<QueueStats?> DescribeAsync(QueueService service, QueueDefinition queue)
    {
        try
        {
            return (await service.Outlets.Queues.Of(queue).CallAsync(new DescribeQueue(IsUse: false)).ConfigureAwait(false)).Stats![0];
        }
        catch (QueueException)
        {
            return null;
        }
    }
}
