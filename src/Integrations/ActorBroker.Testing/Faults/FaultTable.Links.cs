namespace ActorBroker.Testing;

/// <summary>Faults that affect individual links.</summary>
public sealed partial class FaultTable
{
    /// <summary>Cuts the link between two nodes until <see cref="Fault.Stop"/>. Each misses the other immediately.</summary>
    internal Fault CutLink(int first, int second)
    {
        var fault = Cut(
            $"the network partition between nodes {first} and {second}",
            (one, other) => (one, other) == (first, second) || (other, one) == (first, second));
        KeepMissing(fault, from: id => id == first, whom: id => id == second);
        KeepMissing(fault, from: id => id == second, whom: id => id == first);
        return fault;
    }
}
