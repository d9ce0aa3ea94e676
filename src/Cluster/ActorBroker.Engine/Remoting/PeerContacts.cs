using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Remote.Transport;

namespace ActorBroker.Engine.Remoting;

/// <summary>The <see cref="PeerContact"/> of each node that an actor system is connected to. Thread-safe.</summary>
internal sealed class PeerContacts
{
    private static readonly ConditionalWeakTable<ActorSystem, PeerContacts> BySystem = [];

    private readonly Lock gate = new();
    private readonly ConcurrentDictionary<string, PeerContact> contacts = new(StringComparer.OrdinalIgnoreCase);

    public static PeerContacts Of(ActorSystem system) => BySystem.GetOrCreateValue(system);

    public PeerContact? Find(Address peer) => contacts.GetValueOrDefault($"{peer.System}@{peer.Host}:{peer.Port}");

    /// <param name="peer">The address that the peer gave in Akka.NET's handshake, as <c>system@host:port</c>.</param>
    public PeerContact Open(string peer, AssociationHandle connection, bool isOutbound)
    {
        lock (gate)
        {
            foreach (var disconnected in contacts.Where(static known => !known.Value.IsConnected))
            {
                contacts.TryRemove(disconnected);
            }

            var contact = contacts.GetOrAdd(peer, static _ => new PeerContact(TimeProvider.System));
            contact.OnOpened(connection, isOutbound);
            return contact;
        }
    }

    public void SendPulses(TimeSpan interval)
    {
        foreach (var (_, contact) in contacts)
        {
            contact.SendPulse(interval);
        }
    }
}
