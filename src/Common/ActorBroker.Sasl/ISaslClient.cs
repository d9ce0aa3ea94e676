namespace ActorBroker.Sasl;

/// <summary>
/// The client's side of one login. Call <see cref="Respond"/> with an empty challenge and send what it returns; then call it with each answer of the server and send what it returns,
/// until it <see cref="IsComplete"/>: then the server's last answer was in order, and nothing more is sent. That holds for every mechanism, also where the last answer is empty.
/// </summary>
public interface ISaslClient
{
    /// <summary>As <c>SaslHandshake</c> carries it.</summary>
    string Mechanism { get; }

    /// <summary>Whether the server's last answer has been accepted.</summary>
    bool IsComplete { get; }

    /// <summary>The next token for the server.</summary>
    /// <exception cref="SaslException">The server's answer is not in order, or does not prove that it knows the password.</exception>
    byte[] Respond(ReadOnlySpan<byte> challenge);
}
