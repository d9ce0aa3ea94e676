using System.Text.Json.Serialization.Metadata;

namespace ActorBroker.Services.Runtime.Peers;

/// <summary>Encodes one service's messages between nodes, as JSON and an optional binary body.</summary>
internal interface IPeerCodec<T>
{
    JsonTypeInfo<T> Json { get; }

    /// <summary>Gets the header that the service uses in version 0.</summary>
    PeerLayout FirstLayout { get; }

    /// <summary>Gets the JSON property that has the number of <see cref="RequestOf"/>, which a header of version 0 lacks.</summary>
    string RequestProperty { get; }

    /// <summary>Returns the number that matches a request and its response; 0 if the message has none.</summary>
    long RequestOf(T message);

    byte[] BodyOf(T message) => [];

    /// <summary>Returns a message with a copy of its body.</summary>
    T WithBody(T message, ReadOnlySpan<byte> body) => throw new NotSupportedException("The service's messages have no body.");
}

/// <summary>Gets the messages of a <see cref="PeerConnection{T}"/> in order. The calls must not block.</summary>
internal interface IPeerReceiver<in T>
{
    void Receive(long channel, T message);

    /// <summary>Fails the request of a message that this node does not understand. The connection stays open.</summary>
    /// <param name="request">See <see cref="IPeerCodec{T}.RequestOf"/>.</param>
    void Reject(long channel, long request, string reason);
}
