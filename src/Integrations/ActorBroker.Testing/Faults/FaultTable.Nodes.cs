using ActorBroker.Testing.Remoting;

namespace ActorBroker.Testing;

/// <summary>What goes wrong with whole nodes, until the fault is stopped.</summary>
public sealed partial class FaultTable
{
    /// <summary>
    /// A node answers nothing and hears nothing until <see cref="Fault.Stop"/>; connections stay, and new ones are taken. The others miss it at once, without the seconds that silence has to last in a real cluster.
    /// When they went on without it, it finds that out as soon as it hears them, and joins them anew.
    /// </summary>
    /// <param name="isMissed">False for a pause that is too short for others to notice.</param>
    /// <returns>It has fired when somebody wanted something of the node.</returns>
    /// <exception cref="ArgumentException">There is no such node.</exception>
    public Fault Pause(int node, bool isMissed = true)
    {
        CheckNodes([node], nameof(node));
        var fault = Cut($"the pause of node {node}", (one, other) => one == node || other == node);
        if (isMissed)
        {
            KeepMissing(fault, from: id => id != node, whom: id => id == node);
        }

        return fault;
    }

    /// <summary>Some nodes and the others hear nothing of each other until <see cref="Fault.Stop"/>. Each side misses the other at once.</summary>
    /// <param name="fromClients">Whether clients cannot reach these nodes either.</param>
    /// <returns>It has fired when something did not get through.</returns>
    /// <exception cref="ArgumentException">There are no such nodes, or nobody else.</exception>
    public Fault Partition(IReadOnlyCollection<int> nodes, bool fromClients = false)
    {
        CheckNodes(nodes, nameof(nodes));
        if (nodes.Distinct().Count() is var count && (count == 0 || (count == this.nodes().Count && !fromClients)))
        {
            throw new ArgumentException($"a cut has nodes on both sides: name from 1 to {this.nodes().Count - 1} of the cluster's {this.nodes().Count}", nameof(nodes));
        }

        var fault = Cut(
            $"the cut around {(count == 1 ? "node" : "nodes")} {string.Join(", ", nodes)}",
            (one, other) => one == ClusterWires.Clients || other == ClusterWires.Clients ? fromClients && (nodes.Contains(one) || nodes.Contains(other)) : nodes.Contains(one) != nodes.Contains(other));
        KeepMissing(fault, from: nodes.Contains, whom: id => !nodes.Contains(id));
        KeepMissing(fault, from: id => !nodes.Contains(id), whom: nodes.Contains);
        return fault;
    }

    /// <summary>A node's disk has no room for records until <see cref="Fault.Stop"/>: producers are refused, and the node goes on with the room that it keeps for itself.</summary>
    /// <returns>It has fired when the node has seen it, which is at once for one that runs.</returns>
    /// <exception cref="ArgumentException">There is no such node.</exception>
    public Fault FillDisk(int node)
    {
        CheckNodes([node], nameof(node));
        var full = nodes()[node - 1];
        var fault = Add(new Fault(null, new FaultScope(), Fault.Endless, $"the full disk of node {node}", default) { IsOfRequests = false, Stopped = () => full.IsDiskFull = false });
        full.FillDisk(fault.Note);
        return fault;
    }

    private Fault Cut(string what, Func<int, int, bool> covers)
    {
        var fault = new Fault(null, new FaultScope(), Fault.Endless, what, default) { IsOfRequests = false };
        fault.Stopped = wires.Add(fault.Note, covers);
        return Add(fault);
    }

    /// <summary>
    /// Marks nodes as unreachable until the fault stops. One mark is not enough: a heartbeat that was already queued can
    /// undo it, and a node that has just joined may not know all members yet.
    /// </summary>
    private void KeepMissing(Fault fault, Func<int, bool> from, Func<int, bool> whom)
    {
        Miss(from, whom);
        if (nodes().Count > 1)
        {
            var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(500));
            fault.Stopped = timer.Dispose + fault.Stopped;
            _ = RepeatAsync(timer);
        }

        async Task RepeatAsync(PeriodicTimer timer)
        {
            using var _ = timer;
            while (await timer.WaitForNextTickAsync().ConfigureAwait(false) && nodes().Any(static node => node.IsRunning))
            {
                Miss(from, whom);
            }
        }
    }

    private void Miss(Func<int, bool> from, Func<int, bool> whom)
    {
        foreach (var node in nodes().Where(node => from(node.Id)))
        {
            node.Miss(whom);
        }
    }

    private void CheckNodes(IReadOnlyCollection<int> wanted, string parameter)
    {
        if (wanted.Where(id => id < 1 || id > nodes().Count).ToList() is { Count: > 0 } unknown)
        {
            throw new ArgumentException($"there is no node {string.Join(", ", unknown)}: the cluster has the nodes 1 to {nodes().Count}", parameter);
        }
    }
}
