namespace ActorBroker.Model.Security;

/// <summary>
/// What a node knows of a password (RFC 5802, section 3): enough to check one and to prove that it knows it, not enough to log in with.
/// </summary>
/// <param name="StoredKey">The hash of the client's key.</param>
/// <param name="ServerKey">With it the server proves that it knows the credential.</param>
/// <param name="Iterations">Of the derivation of the salted password, which only clients do.</param>
public sealed record ScramCredential(byte[] Salt, byte[] StoredKey, byte[] ServerKey, int Iterations)
{
    /// <summary>Kafka's bounds for <see cref="Iterations"/>; fewer are too cheap to guess, more would be a burden on clients.</summary>
    public const int LeastIterations = 4096;

    public const int MostIterations = 16384;

    public bool Equals(ScramCredential? other) =>
        other is not null && Iterations == other.Iterations && Salt.AsSpan().SequenceEqual(other.Salt) && StoredKey.AsSpan().SequenceEqual(other.StoredKey) && ServerKey.AsSpan().SequenceEqual(other.ServerKey);

    public override int GetHashCode() => HashCode.Combine(Iterations, Salt.Length > 0 ? Salt[0] : 0, StoredKey.Length > 0 ? StoredKey[0] : 0);
}
