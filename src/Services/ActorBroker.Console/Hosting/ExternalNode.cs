using ActorBroker.Model.Options;
using ActorBroker.Model.Services;

namespace ActorBroker.WebConsole.Hosting;

/// <summary>The node of a <see cref="ConsoleServer"/>. It has no in-process transport, so users log in through its listener.</summary>
internal sealed class ExternalNode(ConsoleOptions options, IConsoleNode node) : IServiceNode
{
    public BrokerOptions Options { get; } = new() { Console = options };

    public ListenerOptions ClientListener { get; } = new();

    public string ClusterId => node.ClusterId;

    public TimeProvider Time => TimeProvider.System;

    public (bool IsReady, string Text) Health => node.Health;

    public IReadOnlyList<int> LiveBrokers => [.. node.Nodes.Where(static known => known.IsAlive).Select(static known => known.Id)];

    public INodeGateway? Gateway => null;
}
