using ActorBroker.Faults.Machine;

namespace ActorBroker.Faults.Mirroring;

/// <summary>One cluster's part of a shared network. Its node 1 is the network's node <paramref name="offset"/> + 1.</summary>
internal sealed class SiteNetwork(Network shared, int offset) : Network
{
    public override bool CanCut => shared.CanCut;

    public override string AddressOf(int node) => shared.AddressOf(offset + node);

    public override IReadOnlyList<string> CommandPrefix(int node) => shared.CommandPrefix(offset + node);

    public override void Cut(int from, int to) => shared.Cut(offset + from, offset + to);

    public override void Isolate(int node) => shared.Isolate(offset + node);

    public override void Split(IReadOnlyCollection<int> one, IReadOnlyCollection<int> other) =>
        shared.Split([.. one.Select(node => offset + node)], [.. other.Select(node => offset + node)]);

    public override void Heal() => shared.Heal();

    public override void Dispose()
    {
        // The scenario owns the shared network.
    }
}
