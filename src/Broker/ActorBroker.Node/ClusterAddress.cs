using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ActorBroker.Model.Options;
using ActorBroker.Server.Network;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Node;

/// <summary>Where a node listens for the other nodes: finds the address of its host name, and explains why it cannot listen there.</summary>
internal static class ClusterAddress
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Returns the options with the cluster listener's host name resolved. Retries while the name is missing or belongs to
    /// another machine: a new pod's name can still resolve to the previous pod.
    /// </summary>
    /// <exception cref="ListenerException">The name has no local address; the message says what to do.</exception>
    /// <exception cref="OperationCanceledException">The node is to stop.</exception>
    public static Task<BrokerOptions> ResolveAsync(BrokerOptions options, ILogger logger, CancellationToken stop) =>
        ResolveAsync(options, TimeSpan.FromMilliseconds(options.Cluster.AddressTimeoutMs), logger, stop);

    /// <inheritdoc cref="ResolveAsync(BrokerOptions, ILogger, CancellationToken)"/>
    public static async Task<BrokerOptions> ResolveAsync(
        BrokerOptions options, TimeSpan patience, ILogger logger, CancellationToken stop,
        Func<string, CancellationToken, Task<IPAddress[]>>? lookup = null)
    {
        var listener = options.Cluster.Listener;
        if (!options.Cluster.IsClustered || listener.Host.Length == 0 || IPAddress.TryParse(listener.Host, out _))
        {
            return options;
        }

        var began = Stopwatch.GetTimestamp();
        for (var isFirst = true; ; isFirst = false)
        {
            try
            {
                var address = ChooseLocal(await (lookup ?? Dns.GetHostAddressesAsync)(listener.Host, stop).ConfigureAwait(false));
                return options with
                {
                    Cluster = options.Cluster with
                    {
                        Listener = listener with { Host = address.ToString() },
                        Links = options.Cluster.Links.Listener.Host == listener.Host
                            ? options.Cluster.Links with { Listener = options.Cluster.Links.Listener with { Host = address.ToString() } }
                            : options.Cluster.Links,
                    },
                };
            }
            catch (Exception e) when (e is SocketException or ArgumentException)
            {
                if (Stopwatch.GetElapsedTime(began) >= patience || e is ArgumentException)
                {
                    var isStale = e is SocketException { SocketErrorCode: SocketError.AddressNotAvailable };
                    var error = isStale ? SocketError.AddressNotAvailable : SocketError.HostNotFound;
                    throw new ListenerException(Explain(options, error, e.Message), e);
                }

                if (isFirst)
                {
                    NodeTrace.NoClusterAddressYet(logger, listener, SettingOf(options), e.Message, patience.TotalSeconds);
                }
            }

            await Task.Delay(RetryInterval, stop).ConfigureAwait(false);
        }
    }

    /// <summary>The problem of listening there, as one line for the operator.</summary>
    public static ListenerException Unusable(BrokerOptions options, SocketException cause) => new(Explain(options, cause.SocketErrorCode, cause.Message), cause);

    /// <summary>Returns the host to bind to. An empty host means all interfaces of both address families.</summary>
    public static string BindHost(string host) => host.Length == 0 && Socket.OSSupportsIPv6 ? "::" : host;

    /// <summary>Prefers IPv4, as the nodes that connect to the name do.</summary>
    private static IPAddress ChooseLocal(IPAddress[] addresses)
    {
        var preferred = addresses.GroupBy(static ip => ip.AddressFamily).MinBy(static family => family.Key != AddressFamily.InterNetwork)
            ?? throw new SocketException((int)SocketError.HostNotFound);
        return preferred.FirstOrDefault(IsLocal)
            ?? throw new SocketException(
                (int)SocketError.AddressNotAvailable, $"the name resolves to {preferred.First()}, which is not an address of this machine");
    }

    /// <summary>Tests with a bind, because listing the interfaces needs netlink, which a service's sandbox may deny.</summary>
    private static bool IsLocal(IPAddress address)
    {
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(address, 0));
            return true;
        }
        catch (SocketException error)
        {
            // The listener reports any other error when it binds.
            return error.SocketErrorCode != SocketError.AddressNotAvailable;
        }
    }

    private static string Explain(BrokerOptions options, SocketError error, string message)
    {
        var listener = options.Cluster.Listener;
        var where = $"failed to listen for other nodes on {(listener.Host.Length == 0 ? "*" : "")}{listener}, set by {SettingOf(options)}";
        return error switch
        {
            SocketError.AddressAlreadyInUse =>
                $"{where}: the port is in use by another process, possibly a second instance of this node; stop that process, "
                    + "or choose another port",
            SocketError.AddressNotAvailable =>
                $"{where}: this machine has no such address; correct it, or listen on all interfaces (cluster.listener=:{listener.Port})",
            SocketError.AccessDenied =>
                $"{where}: ports below 1024 require elevated privileges; choose a higher port",
            SocketError.HostNotFound =>
                $"{where}: the host name {listener.Host} cannot be resolved ({message}); correct it, "
                    + $"or listen on all interfaces (cluster.listener=:{listener.Port})",
            _ => $"{where}: {message}",
        };
    }

    private static string SettingOf(BrokerOptions options) =>
        options.Cluster.Voters.Any(voter => voter.Id == options.Node.Id && voter.Address == options.Cluster.Listener)
            ? $"the entry of node {options.Node.Id} in cluster.voters (Kafka: controller.quorum.voters)"
            : "cluster.listener";
}
