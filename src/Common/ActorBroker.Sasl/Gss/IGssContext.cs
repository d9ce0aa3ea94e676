namespace ActorBroker.Sasl.Gss;

/// <summary>One side of a login by Kerberos (RFC 4121). All methods throw <see cref="GssException"/> when something is not in order.</summary>
internal interface IGssContext : IDisposable
{
    /// <summary>Whether both sides know who they talk to, as far as they wanted to.</summary>
    bool IsEstablished { get; }

    /// <summary>The principal of the client, on the server's side once it is established.</summary>
    string Client { get; }

    /// <summary>Takes a token of the other side.</summary>
    /// <returns>What the other side has to get; may be empty.</returns>
    byte[] Step(ReadOnlySpan<byte> token);

    /// <summary>Signs a message.</summary>
    byte[] Wrap(ReadOnlySpan<byte> message);

    /// <summary>The message in a token that the other side has signed.</summary>
    byte[] Unwrap(ReadOnlySpan<byte> token);
}
