using System.Text;
using ActorBroker.Model;
using ActorBroker.Network.Tls;
using Akka.Actor.Setup;

namespace ActorBroker.Engine.Remoting;

/// <summary>Who this node is to others, and the secret that all nodes of its cluster share. Not among the settings, which may be logged.</summary>
/// <param name="cookie">The shared secret; empty for none, which keeps out nodes of other clusters by mistake only.</param>
/// <exception cref="ArgumentException">The cluster id has no sensible length.</exception>
public sealed class PeerSetup(NodeId node, string clusterId, string cookie) : Setup
{
    /// <summary>The longest cluster id, in bytes of UTF-8.</summary>
    public const int MaxClusterIdBytes = 100;

    public NodeId Node { get; } = node;

    public string ClusterId { get; } = Encoding.UTF8.GetByteCount(clusterId) is > 0 and <= MaxClusterIdBytes
        ? clusterId
        : throw new ArgumentException($"a cluster id must have 1 to {MaxClusterIdBytes} bytes", nameof(clusterId));

    /// <summary>What connections are encrypted with; null for none. Not disposed here.</summary>
    public PeerTls? Tls { get; init; }

    /// <summary>Gets a second cookie that nodes which connect to this node may prove instead; empty for none.</summary>
    public string AlternateCookie { get; init; } = "";

    /// <summary>
    /// Gets the callback of a node without data for the node id and the cluster id of a peer that it has dialled, and that belongs
    /// to another cluster. It is null if the node's cluster id is final.
    /// </summary>
    internal Action<NodeId, string>? OnOtherCluster { get; init; }

    /// <summary>Gets the callback for the address and the reason of each handshake that either side rejects. It must not block.</summary>
    internal Action<string, string>? OnRejected { get; init; }

    /// <summary>Gets the key with which this node proves itself when it connects.</summary>
    internal byte[] Key { get; } = Encoding.UTF8.GetBytes(cookie);

    /// <summary>Gets the keys that this node accepts when another node connects.</summary>
    internal byte[][] AcceptedKeys => AlternateCookie.Length == 0 ? [Key] : [Key, Encoding.UTF8.GetBytes(AlternateCookie)];
}
