using System.Collections.Immutable;

namespace ActorBroker.Metadata;

/// <summary>A delegation token (KIP-48) without its secret, which nodes make of its id and a key that they share. Principals are written as <c>User:alice</c>, times in milliseconds since 1970.</summary>
/// <param name="Owner">For whom it stands.</param>
/// <param name="Requester">Who asked for it (KIP-373).</param>
/// <param name="Renewers">Who may renew it, besides its owner.</param>
/// <param name="MaxMs">When it ends, however often it is renewed.</param>
/// <param name="ExpiresMs">When it ends unless it is renewed.</param>
public sealed record DelegationToken(string Id, string Owner, string Requester, ImmutableArray<string> Renewers, long IssuedMs, long MaxMs, long ExpiresMs)
{
    /// <summary>Whether somebody may renew it, end it and see it without further rights.</summary>
    public bool IsFor(string principal) => principal == Owner || Renewers.Contains(principal);

    public bool HasExpired(long nowMs) => ExpiresMs < nowMs || MaxMs < nowMs;

    public bool Equals(DelegationToken? other) =>
        other is not null && (Id, Owner, Requester, IssuedMs, MaxMs, ExpiresMs) == (other.Id, other.Owner, other.Requester, other.IssuedMs, other.MaxMs, other.ExpiresMs)
        && Renewers.SequenceEqual(other.Renewers);

    public override int GetHashCode() => Id.GetHashCode(StringComparison.Ordinal);
}

/// <summary>A token was made, or has another end than before.</summary>
public sealed record DelegationTokenSet(DelegationToken Token) : MetadataEvent;

public sealed record DelegationTokenRemoved(string Id) : MetadataEvent;

public sealed partial record ClusterImage
{
    /// <summary>Delegation tokens by id. Expired ones are among them until they are swept.</summary>
    public ImmutableDictionary<string, DelegationToken> Tokens { get; init; } = ImmutableDictionary<string, DelegationToken>.Empty;
}

/// <summary>Delegation tokens.</summary>
internal static class TokenEvents
{
    public static ImmutableArray<MetadataEventKind> Kinds { get; } =
    [
        MetadataEventKind.Of<DelegationTokenSet>(
            static (image, change) => image with { Tokens = image.Tokens.SetItem(change.Token.Id, change.Token) },
            static (before, after) => after.Tokens.Values.Where(token => !token.Equals(before.Tokens.GetValueOrDefault(token.Id))).Select(static token => new DelegationTokenSet(token))),
        MetadataEventKind.Of<DelegationTokenRemoved>(
            static (image, change) => image with { Tokens = image.Tokens.Remove(change.Id) },
            static (before, after) => before.Tokens.Keys.Where(id => !after.Tokens.ContainsKey(id)).Select(static id => new DelegationTokenRemoved(id))),
    ];
}
