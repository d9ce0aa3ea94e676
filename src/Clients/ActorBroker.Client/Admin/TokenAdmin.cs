using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>
/// A delegation token (KIP-48): a temporary credential for acting on behalf of a user. To authenticate with it, set
/// <see cref="ClientSasl.IsDelegationToken"/>.
/// </summary>
public sealed class DelegationToken
{
    /// <summary>Gets the token id, which is the SCRAM user name.</summary>
    public required string Id { get; init; }

    /// <summary>Gets the token's secret. Its base64 form is the SCRAM password.</summary>
    public required ReadOnlyMemory<byte> Hmac { get; init; }

    /// <summary>Gets the principal that the token authenticates as, such as <c>User:alice</c>.</summary>
    public required string Owner { get; init; }

    /// <summary>Gets the principal that requested the token; empty if the broker does not report it.</summary>
    public string Requester { get; init; } = "";

    /// <summary>Gets the other principals that may renew the token.</summary>
    public IReadOnlyList<string> Renewers { get; init; } = [];

    /// <summary>Gets the time when the token was issued.</summary>
    public DateTimeOffset IssuedAt { get; init; }

    /// <summary>Gets the time when the token expires unless it is renewed.</summary>
    public DateTimeOffset ExpiresAt { get; init; }

    /// <summary>Gets the time beyond which the token cannot be renewed.</summary>
    public DateTimeOffset LastsUntil { get; init; }
}

/// <summary>
/// Manages delegation tokens; see <see cref="KafkaAdmin.Tokens"/>. The client must be authenticated, but not with a
/// delegation token.
/// </summary>
public sealed class TokenAdmin
{
    private readonly ClusterClient cluster;

    internal TokenAdmin(ClusterClient cluster) => this.cluster = cluster;

    /// <summary>Returns the tokens that the client is authorized to describe.</summary>
    /// <param name="owners">The owners to filter by; null for all.</param>
    public async Task<IReadOnlyList<DelegationToken>> DescribeAsync(IReadOnlyCollection<string>? owners = null, CancellationToken cancellation = default)
    {
        var request = new DescribeDelegationTokenRequest
        {
            Owners = owners is null ? null : [.. owners.Select(Split).Select(static owner => new DescribeDelegationTokenRequest.DescribeDelegationTokenOwner { PrincipalType = owner.Type, PrincipalName = owner.Name })],
        };
        var response = await cluster.AtAnyAsync<DescribeDelegationTokenResponse>(request, cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode);
        return [.. response.Tokens.Select(static token => new DelegationToken
        {
            Id = token.TokenId,
            Hmac = token.Hmac,
            Owner = Join(token.PrincipalType, token.PrincipalName),
            Requester = Join(token.TokenRequesterPrincipalType, token.TokenRequesterPrincipalName),
            Renewers = [.. token.Renewers.Select(static renewer => Join(renewer.PrincipalType, renewer.PrincipalName))],
            IssuedAt = ToTime(token.IssueTimestamp),
            ExpiresAt = ToTime(token.ExpiryTimestamp),
            LastsUntil = ToTime(token.MaxTimestamp),
        })];
    }

    /// <summary>Creates a delegation token.</summary>
    /// <param name="renewers">
    /// The principals besides the owner that may renew the token, such as <c>User:alice</c>.
    /// </param>
    /// <param name="owner">The token's owner; null for the caller.</param>
    /// <param name="maxLifetimeMs">The maximum lifetime in milliseconds; -1 for the broker's limit.</param>
    public async Task<DelegationToken> CreateAsync(IReadOnlyCollection<string>? renewers = null, string? owner = null, long maxLifetimeMs = -1, CancellationToken cancellation = default)
    {
        var request = new CreateDelegationTokenRequest
        {
            Renewers = [.. (renewers ?? []).Select(Split).Select(static renewer => new CreateDelegationTokenRequest.CreatableRenewers { PrincipalType = renewer.Type, PrincipalName = renewer.Name })],
            MaxLifetimeMs = maxLifetimeMs,
        };
        if (owner is not null)
        {
            (request.OwnerPrincipalType, request.OwnerPrincipalName) = Split(owner);
        }

        var response = await cluster.AtControllerAsync<CreateDelegationTokenResponse>(_ => request, static response => [response.ErrorCode], cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode);
        return new DelegationToken
        {
            Id = response.TokenId,
            Hmac = response.Hmac,
            Owner = Join(response.PrincipalType, response.PrincipalName),
            Requester = Join(response.TokenRequesterPrincipalType, response.TokenRequesterPrincipalName),
            Renewers = [.. renewers ?? []],
            IssuedAt = ToTime(response.IssueTimestampMs),
            ExpiresAt = ToTime(response.ExpiryTimestampMs),
            LastsUntil = ToTime(response.MaxTimestampMs),
        };
    }

    /// <summary>Renews a token and returns its new expiry time.</summary>
    /// <param name="periodMs">The renewal period in milliseconds from now; -1 for the broker's default.</param>
    public async Task<DateTimeOffset> RenewAsync(ReadOnlyMemory<byte> hmac, long periodMs = -1, CancellationToken cancellation = default)
    {
        var request = new RenewDelegationTokenRequest { Hmac = hmac, RenewPeriodMs = periodMs };
        var response = await cluster.AtControllerAsync<RenewDelegationTokenResponse>(_ => request, static response => [response.ErrorCode], cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode);
        return ToTime(response.ExpiryTimestampMs);
    }

    /// <summary>Expires a token and returns its expiry time.</summary>
    /// <param name="periodMs">The time until expiry in milliseconds; -1 expires the token immediately.</param>
    public async Task<DateTimeOffset> ExpireAsync(ReadOnlyMemory<byte> hmac, long periodMs = -1, CancellationToken cancellation = default)
    {
        var request = new ExpireDelegationTokenRequest { Hmac = hmac, ExpiryTimePeriodMs = periodMs };
        var response = await cluster.AtControllerAsync<ExpireDelegationTokenResponse>(_ => request, static response => [response.ErrorCode], cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode);
        return ToTime(response.ExpiryTimestampMs);
    }

    private static (string Type, string Name) Split(string principal)
    {
        var colon = principal.IndexOf(':', StringComparison.Ordinal);
        return colon > 0
            ? (principal[..colon], principal[(colon + 1)..])
            : throw new FormatException($"'{principal}' is not a valid principal. Use the form User:alice.");
    }

    private static string Join(string type, string name) => name.Length == 0 ? "" : $"{type}:{name}";

    /// <summary>Kafka reports a token with a very long lifetime as expiring at <see cref="long.MaxValue"/>.</summary>
    private static DateTimeOffset ToTime(long timestampMs) => DateTimeOffset.FromUnixTimeMilliseconds(
        Math.Clamp(timestampMs, DateTimeOffset.MinValue.ToUnixTimeMilliseconds(), DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));
}
