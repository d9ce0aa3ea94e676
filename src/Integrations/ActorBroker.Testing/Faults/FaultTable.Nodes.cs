using ActorBroker.Testing.Remoting;

namespace ActorBroker.Testing;

/// <summary>Faults that affect whole nodes until they are stopped.</summary>
public sealed partial class FaultTable
{
    /// <summary>
    /// Stops all traffic to and from a node until <see cref="Fault.Stop"/> is called. Connections stay open, and new
    /// connections are accepted. Other nodes detect the failure immediately, without the usual timeout. If the cluster
    /// continued without the node, the node rejoins when it resumes.
    /// </summary>
    /// <param name="isMissed">False simulates a pause that is too short for other nodes to detect.</param>
    /// <returns>The fault, which fires when traffic is sent to the node.</returns>
    /// <exception cref="ArgumentException">The node does not exist.</exception>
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

    /// <summary>
    /// Isolates the given nodes from the other nodes until <see cref="Fault.Stop"/> is called. Both sides detect the
    /// network partition immediately.
    /// </summary>
    /// <param name="fromClients">Whether the nodes are also isolated from clients.</param>
    /// <returns>The fault, which fires when it blocks traffic.</returns>
    /// <exception cref="ArgumentException">A node does not exist, or one side of the partition is empty.</exception>
    public Fault Partition(IReadOnlyCollection<int> nodes, bool fromClients = false)
    {
        CheckNodes(nodes, nameof(nodes));
        if (nodes.Distinct().Count() is var count && (count == 0 || (count == this.nodes().Count && !fromClients)))
        {
            throw new ArgumentException(
                $"A network partition needs nodes on both sides. Specify 1 to {this.nodes().Count - 1} of the cluster's "
                + $"{this.nodes().Count} nodes.", nameof(nodes));
        }

        var fault = Cut(
            $"the network partition around {(count == 1 ? "node" : "nodes")} {string.Join(", ", nodes)}",
            (one, other) => one == ClusterWires.Clients || other == ClusterWires.Clients ? fromClients && (nodes.Contains(one) || nodes.Contains(other)) : nodes.Contains(one) != nodes.Contains(other));
        KeepMissing(fault, from: nodes.Contains, whom: id => !nodes.Contains(id));
        KeepMissing(fault, from: id => !nodes.Contains(id), whom: nodes.Contains);
        return fault;
    }

    /// <summary>
    /// Simulates a full disk until <see cref="Fault.Stop"/> is called. The node rejects produce requests and keeps
    /// running on its reserved space.
    /// </summary>
    /// <returns>
    /// The fault, which fires when the node detects the full disk. A running node detects it immediately.
    /// </returns>
    /// <exception cref="ArgumentException">The node does not exist.</exception>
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
            throw new ArgumentException(
                $"Unknown node {string.Join(", ", unknown)}: the cluster has nodes 1 to {nodes().Count}", parameter);
        }
    }
}
