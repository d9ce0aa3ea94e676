using System.Net;
using System.Net.Sockets;
using ActorBroker.Network;
using ActorBroker.Network.Tls;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;

namespace ActorBroker.Engine.Remoting;

/// <summary>Puts <see cref="GuardedTransport"/> over the transport of an actor system that was created with a <see cref="PeerSetup"/>.</summary>
public sealed class GuardedTransportProvider : ITransportAdapterProvider
{
    /// <exception cref="InvalidOperationException">The system has no such setup: rather no remoting than an open one.</exception>
    public Transport Create(Transport wrappedTransport, ExtendedActorSystem system)
    {
        var peer = system.Settings.Setup.Get<PeerSetup>();
        return peer.HasValue
            ? new GuardedTransport(wrappedTransport, system, peer.Value)
            : throw new InvalidOperationException($"an actor system with remoting requires a {nameof(PeerSetup)}");
    }
}

/// <summary>
/// A transport whose connections begin with the <see cref="Handshake"/>: no byte of a stranger reaches Akka.NET's protocol, and with it its serialisers.
/// Addresses stay those of the transport below.
/// </summary>
internal sealed class GuardedTransport : Transport
{
    private const int MaxHandshakes = 256;

    /// <summary>More than the nodes that one machine, or one router, may stand for.</summary>
    private const int MaxHandshakesOfAddress = 64;

    /// <summary>In one data centre a connection is there at once, or not at all.</summary>
    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(3);

    /// <summary>How long a handshake may take: nodes that start together on a busy machine answer late.</summary>
    private static readonly TimeSpan HandshakeLimit = TimeSpan.FromSeconds(15);

    private readonly Transport wrapped;
    private readonly ILoggingAdapter log;
    private readonly PeerSetup peer;
    private readonly PeerRefusals refusals;
    private readonly SystemMessageOrders orders = new();
    private readonly HandshakeSeats seats = new(MaxHandshakes, MaxHandshakesOfAddress);

    public GuardedTransport(Transport wrapped, ExtendedActorSystem system, PeerSetup peer)
    {
        this.wrapped = wrapped;
        this.peer = peer;
        log = Logging.GetLogger(system, typeof(GuardedTransport));
        refusals = new PeerRefusals(new ActorLogger(log), TimeProvider.System) { OnRejected = peer.OnRejected };
        System = system;
        Config = wrapped.Config;
    }

    public override string SchemeIdentifier => wrapped.SchemeIdentifier;

    public override long MaximumPayloadBytes => MessageFragments.MaxMessageBytes;

    public override bool IsResponsibleFor(Address remote) => wrapped.IsResponsibleFor(remote);

    public override Task<bool> Shutdown() => wrapped.Shutdown();

    public override Task<bool> ManagementCommand(object message) => wrapped.ManagementCommand(message);

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var (address, listener) = await wrapped.Listen().ConfigureAwait(false);
        var upstream = new TaskCompletionSource<IAssociationEventListener>();
        _ = Pass(upstream.Task, listener);
        return (address, upstream);
    }

    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        var name = $"{remoteAddress.Host}:{remoteAddress.Port}";
        var below = await Connect(remoteAddress, name).ConfigureAwait(false);
        HandshakeConnection connection;
        try
        {
            connection = await Prepare(below, isDialler: true).ConfigureAwait(false);
        }
        catch (IOException e)
        {
            below.Disassociate(e.Message, log);
            throw Refused(name, new HandshakeEnd(null, e.Message, e is TlsHandshakeException));
        }

        return await connection.Run().ConfigureAwait(false) switch
        {
            { Handle: { } handle } => handle,
            var failed => throw Refused(name, failed),
        };
    }

    /// <summary>Encrypts the connection where the settings say so.</summary>
    /// <exception cref="IOException">It cannot be encrypted, or has ended.</exception>
    private async ValueTask<HandshakeConnection> Prepare(AssociationHandle below, bool isDialler)
    {
        var prepared = peer.Tls is null ? new PreparedConnection(below, null) : await Encrypt(below, isDialler).ConfigureAwait(false);
        return new HandshakeConnection(prepared.Handle, new Handshake(peer, isDialler, prepared.Objection), HandshakeLimit, Guard, log);

        GuardedHandle Guard() =>
            new(prepared.Handle, orders, (address, connection) => PeerContacts.Of(System).Open(address, connection, isDialler), log);
    }

    private Task<PreparedConnection> Encrypt(AssociationHandle below, bool isDialler) => new PeerEncryptor(peer.Tls!, wrapped.MaximumPayloadBytes, HandshakeLimit, log).PrepareAsync(below, isDialler);

    /// <summary>The transport below has one limit for connecting and for all that Akka.NET's protocol says first; connecting has a shorter one here.</summary>
    private async Task<AssociationHandle> Connect(Address remoteAddress, string name)
    {
        var connecting = wrapped.Associate(await Resolve(remoteAddress, name).ConfigureAwait(false));
        try
        {
            return await connecting.WaitAsync(ConnectLimit).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            _ = GiveUp(connecting);
            throw new InvalidAssociationException($"{name} did not accept the connection within {ConnectLimit.TotalSeconds:0.#} s");
        }
    }

    private async Task<Address> Resolve(Address remoteAddress, string name)
    {
        try
        {
            var addresses = await PeerNames.Shared.ResolveAsync(remoteAddress.Host, new ActorLogger(log)).ConfigureAwait(false);
            return remoteAddress.WithResolvedHost(addresses);
        }
        catch (SocketException error)
        {
            throw new InvalidAssociationException($"{name}: {error.Message}");
        }
    }

    private async Task GiveUp(Task<AssociationHandle> connecting)
    {
        await ((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (connecting.IsCompletedSuccessfully)
        {
            (await connecting.ConfigureAwait(false)).Disassociate("it connected after the timeout", log);
        }
    }

    /// <summary>The other side's IP address without its port, which is another one each time.</summary>
    private static string PeerName(Address remote)
    {
        var host = (remote.Host ?? "").Trim('[', ']');
        return IPAddress.TryParse(host, out var address) && address.IsIPv4MappedToIPv6 ? address.MapToIPv4().ToString() : host;
    }

    private InvalidAssociationException Refused(string name, HandshakeEnd end)
    {
        if (end.IsRefusal)
        {
            refusals.Say(name, end.Why);
        }

        return new InvalidAssociationException($"{name}: {end.Why}");
    }

    private async Task Pass(Task<IAssociationEventListener> upstream, TaskCompletionSource<IAssociationEventListener> below) =>
        below.TrySetResult(new Inbound(this, await upstream.ConfigureAwait(false)));

    private async Task Accept(AssociationHandle below, IAssociationEventListener upstream)
    {
        var address = PeerName(below.RemoteAddress);
        if (!seats.TryTake(address))
        {
            below.Disassociate("too many handshakes", log);
            refusals.Say(address,
                $"too many handshakes are pending: the limits are {MaxHandshakesOfAddress} per address and {MaxHandshakes} in total");
            return;
        }

        var hasLeft = false;
        try
        {
            var connection = await Prepare(below, isDialler: false).ConfigureAwait(false);

            // A busy thread pool can delay the rest of this method until the same peer has opened many more connections.
            connection.OnGone = LeaveSeat;
            var end = await connection.Run().ConfigureAwait(false);
            if (end.Handle is { } handle)
            {
                upstream.Notify(new InboundAssociation(handle));
            }
            else if (end.IsRefusal)
            {
                refusals.Say(address, end.Why);
            }

            await connection.Closed.ConfigureAwait(false);
        }
        catch (IOException e)
        {
            below.Disassociate(e.Message, log);
            if (e is TlsHandshakeException)
            {
                refusals.Say(address, e.Message);
            }
        }
        finally
        {
            LeaveSeat();
        }

        void LeaveSeat()
        {
            if (!Interlocked.Exchange(ref hasLeft, true))
            {
                seats.Leave(address);
            }
        }
    }

    /// <summary>Hears of connections from the transport below.</summary>
    private sealed class Inbound(GuardedTransport transport, IAssociationEventListener upstream) : IAssociationEventListener
    {
        public void Notify(IAssociationEvent ev)
        {
            if (ev is InboundAssociation inbound)
            {
                _ = transport.Accept(inbound.Association, upstream);
            }
        }
    }
}
