using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>A delegation token (KIP-48): a password for a while, for work that is done in somebody's name. Log in with <see cref="ClientSasl.IsDelegationToken"/>.</summary>
public sealed class DelegationToken
{
    /// <summary>The user name with which it logs in.</summary>
    public required string Id { get; init; }

    /// <summary>The secret; in base64 it is the password.</summary>
    public required ReadOnlyMemory<byte> Hmac { get; init; }

    /// <summary>Who the one that logs in with it is, as <c>User:alice</c>.</summary>
    public required string Owner { get; init; }

    /// <summary>Who had it made; empty when the broker does not say.</summary>
    public string Requester { get; init; } = "";

    /// <summary>Who else may prolong it.</summary>
    public IReadOnlyList<string> Renewers { get; init; } = [];

    /// <summary>When it was made.</summary>
    public DateTimeOffset IssuedAt { get; init; }

    /// <summary>It is worth nothing from then on, unless it is prolonged.</summary>
    public DateTimeOffset ExpiresAt { get; init; }

    /// <summary>It cannot be prolonged beyond this.</summary>
    public DateTimeOffset LastsUntil { get; init; }
}

/// <summary>Delegation tokens: <see cref="KafkaAdmin.Tokens"/>. Brokers take these requests only from clients that have logged in, and not with a token.</summary>
public sealed class TokenAdmin
{
    private readonly ClusterClient cluster;

    internal TokenAdmin(ClusterClient cluster) => this.cluster = cluster;

    /// <summary>The tokens that the client may see.</summary>
    /// <param name="owners">Only those of these principals; null for all.</param>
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

    /// <summary>Makes a token.</summary>
    /// <param name="renewers">Who may prolong it besides the owner, as <c>User:alice</c>.</param>
    /// <param name="owner">Null for the one who asks.</param>
    /// <param name="maxLifetimeMs">-1 for the broker's limit.</param>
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

    /// <summary>Prolongs a token from now on; the result is when it expires.</summary>
    /// <param name="periodMs">-1 for the broker's period.</param>
    public async Task<DateTimeOffset> RenewAsync(ReadOnlyMemory<byte> hmac, long periodMs = -1, CancellationToken cancellation = default)
    {
        var request = new RenewDelegationTokenRequest { Hmac = hmac, RenewPeriodMs = periodMs };
        var response = await cluster.AtControllerAsync<RenewDelegationTokenResponse>(_ => request, static response => [response.ErrorCode], cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode);
        return ToTime(response.ExpiryTimestampMs);
    }

    /// <summary>Lets a token expire; the result is when.</summary>
    /// <param name="periodMs">From now on; -1 for at once.</param>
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
        return colon > 0 ? (principal[..colon], principal[(colon + 1)..]) : throw new FormatException($"'{principal}' is no principal as User:alice");
    }

    private static string Join(string type, string name) => name.Length == 0 ? "" : $"{type}:{name}";

    /// <summary>Kafka reports a token with a very long lifetime as expiring at <see cref="long.MaxValue"/>.</summary>
    private static DateTimeOffset ToTime(long timestampMs) => DateTimeOffset.FromUnixTimeMilliseconds(
        Math.Clamp(timestampMs, DateTimeOffset.MinValue.ToUnixTimeMilliseconds(), DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));
}
