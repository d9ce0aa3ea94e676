using System.Net.Sockets;
using System.Runtime.CompilerServices;
using ActorBroker.Http;
using ActorBroker.Http.Connections;
using ActorBroker.Http.Hosting;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;
using ActorBroker.Node;
using ActorBroker.WebConsole.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Services;

/// <summary>Keeps the HTTP host's types out of <see cref="NodeServices"/>, so that an idle node does not load them.</summary>
internal sealed class LoadedHost(HttpHost host) : IAsyncDisposable
{
    public ISchemaValidator SchemaValidator { get; } = new RegistryValidator(host);

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static async Task<LoadedHost> StartAsync(
        BrokerOptions options, ServiceEntry[] services, Func<BrokerNode?> node, ILoggerFactory loggers)
    {
        var mounts = services.Select(entry =>
            new ServiceMount(entry.Name, entry.Prefix, () => (INodeService)entry.Create(node), entry.Name == ConsoleService.Name));
        return new LoadedHost(await HttpHost.StartAsync(new ServiceNode(options, node), mounts, loggers).ConfigureAwait(false));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public IReadOnlyList<string> GetProblems() => host.Problems;

    public void Serve(Socket connection, ServicePort port) =>
        host.Serve(connection, new HttpPort(port.Address, port.Service, port.Encryption is { } tls ? tls.AcceptAsync : null));

    public void Serve(Stream channel) => host.Serve(channel);

    public void Activate(string service) => host.Activate(service);

    [MethodImpl(MethodImplOptions.NoInlining)]
    public ValueTask DisposeAsync() => host.DisposeAsync();
}
