namespace ActorBroker.Engine.Remoting;

/// <summary>What is wrong with a connection, whoever speaks over it.</summary>
/// <param name="Reason">For the other side.</param>
/// <param name="Why">For the own log.</param>
internal sealed record Objection(HandshakeRefusal Reason, string Why);

/// <summary>The reasons that the other side of a connection is told, as they are on the wire.</summary>
internal enum HandshakeRefusal : byte
{
    NoNode = 1,
    Version = 2,
    Cluster = 3,
    Cookie = 4,

    /// <summary>No node of the cluster has it.</summary>
    Certificate = 5,

    /// <summary>The connection is not encrypted, and has to be.</summary>
    Plain = 6,

    /// <summary>The connection is encrypted, and cannot be.</summary>
    Encrypted = 7,
}
