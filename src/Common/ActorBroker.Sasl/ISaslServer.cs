namespace ActorBroker.Sasl;

/// <summary>The server's side of one login. Tokens come one after the other, each after the answer to the one before; after an end there are no further ones.</summary>
public interface ISaslServer
{
    /// <summary>
    /// What comes of a token, which is only valid during the call. Steps that have to ask somebody may take their time; an exception means that nobody could be asked, and says nothing about
    /// the client.
    /// </summary>
    ValueTask<SaslStep> StepAsync(ReadOnlyMemory<byte> token, CancellationToken cancellation);
}
