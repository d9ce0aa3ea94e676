using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Services.Runtime;

namespace ActorBroker.Queues.Coordination;

/// <summary>Decides when a fenced node has lost its transient queues. A paused node keeps its connections, and may return.</summary>
internal sealed class AbsentNodes(ServiceContext context)
{
    /// <summary>How long the queues of a silent node, and their publishers, wait for it.</summary>
    public const int GraceMs = 30_000;

    private readonly Dictionary<int, (long SinceMs, Task<bool> Probe)> absent = [];

    /// <summary>Starts the probes that are due. Call it about once a second.</summary>
    public void Watch(IReadOnlyCollection<int> fenced)
    {
        foreach (var returned in absent.Keys.Except(fenced).ToList())
        {
            absent.Remove(returned);
        }

        foreach (var node in fenced)
        {
            var isKnown = absent.TryGetValue(node, out var known);
            if (!isKnown || (known.Probe.IsCompleted && !IsLost(node)))
            {
                var probe = ((IPeerProbe)context.Node.Gateway!).HasExitedAsync(node, context.Name, context.Stopping);
                absent[node] = (isKnown ? known.SinceMs : context.Time.NowMs(), probe);
            }
        }
    }

    public bool IsLost(int node) => absent.TryGetValue(node, out var known)
        && (known.Probe is { IsCompletedSuccessfully: true, Result: true } || context.Time.NowMs() - known.SinceMs >= GraceMs);
}
