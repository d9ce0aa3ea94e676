using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ActorBroker.Engine.Remoting;
using ActorBroker.Model.Options;
using Akka.Actor;

namespace ActorBroker.Membership;

/// <summary>What an address says to a connection.</summary>
internal enum AddressState
{
    /// <summary>Nothing in time, or that there is no way to it.</summary>
    Silent,

    /// <summary>Somebody listens.</summary>
    Listens,

    /// <summary>The machine is there, and nobody listens.</summary>
    Refuses,
}

/// <summary>Connects to an address to see whether a process listens there. Nothing is sent.</summary>
internal static class AddressProbe
{
    public const string ConnectTimeoutPath = "actorbroker.membership.connect-timeout-ms";
    public const string TrustRefusalsPath = "actorbroker.membership.trust-refusals";

    /// <summary>A process that is being ended may still listen for a moment after its connections broke.</summary>
    private static readonly TimeSpan[] Pauses = [TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(30), TimeSpan.FromMilliseconds(40)];

    /// <summary>Returns the timeout of a probe; null if a refused connection does not prove that a process has ended.</summary>
    public static TimeSpan? LimitOf(ActorSystem system) => system.Settings.Config.GetBoolean(TrustRefusalsPath, true)
        ? TimeSpan.FromMilliseconds(system.Settings.Config.GetInt(ConnectTimeoutPath, new MembershipOptions().ConnectTimeoutMs))
        : null;

    /// <summary>Whether the address refuses a connection, now or within some 100 ms.</summary>
    /// <param name="limit">For one connection. A refusal comes at once; a busy machine may take a while to notice it.</param>
    public static async Task<bool> IsRefusedAsync(Address address, TimeSpan limit)
    {
        var began = Stopwatch.GetTimestamp();
        foreach (var pause in Pauses)
        {
            if (await LookAsync(address, limit).ConfigureAwait(false) == AddressState.Refuses)
            {
                return true;
            }

            if (Stopwatch.GetElapsedTime(began) >= limit)
            {
                return false; // silence: the next failed connection leads here again
            }

            await Task.Delay(pause).ConfigureAwait(false);
        }

        return await LookAsync(address, limit).ConfigureAwait(false) == AddressState.Refuses;
    }

    public static async Task<AddressState> LookAsync(Address address, TimeSpan limit)
    {
        if (address is not { Host: { } host, Port: { } port })
        {
            return AddressState.Silent;
        }

        using var deadline = new CancellationTokenSource(limit);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            // A member runs at the address at which this node has reached it, so a slow name server need not delay the probe.
            var addresses = PeerNames.Shared.FindKnown(host) ?? await Dns.GetHostAddressesAsync(host, deadline.Token).ConfigureAwait(false);
            await socket.ConnectAsync(addresses, port, deadline.Token).ConfigureAwait(false);

            // Where nobody listens at a port of this machine, its own connections may get that port and meet themselves.
            return Equals(socket.LocalEndPoint, socket.RemoteEndPoint) ? AddressState.Refuses : AddressState.Listens;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode == SocketError.ConnectionRefused ? AddressState.Refuses : AddressState.Silent;
        }
        catch (OperationCanceledException)
        {
            return AddressState.Silent;
        }
    }
}
