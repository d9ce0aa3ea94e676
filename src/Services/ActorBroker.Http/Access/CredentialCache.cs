using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using ActorBroker.Http.Connections;
using ActorBroker.Model.Services;

namespace ActorBroker.Http.Access;

/// <summary>Verifies Authorization headers and caches the results, because a SCRAM password takes milliseconds to check.</summary>
/// <remarks>Entries are keyed by an HMAC. Every use checks that the credential has not expired or changed.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore never creates a wait handle.")]
internal sealed class CredentialCache(IServiceNode node)
{
    private const int MaxEntries = 10_000;
    private const int AcceptedMs = 60_000;
    private const int RejectedMs = 250;

    private readonly byte[] hashKey = RandomNumberGenerator.GetBytes(32);
    private readonly Lock gate = new();
    private readonly Dictionary<(IPAddress, string), Verification> entries = [];
    private readonly LoginLimit limit = new(TimeProvider.System, node.Options.Http.MaxFailedLogins);

    /// <summary>Keeps password hashing from taking every core from the broker.</summary>
    private readonly SemaphoreSlim hashing = new(Math.Max(1, Environment.ProcessorCount / 2));

    public static bool IsValid(VerifiedCredential credential) =>
        (credential.Expires is not { } expires || expires > DateTimeOffset.UtcNow) && credential.IsCurrent();

    /// <returns>Null if the credentials are malformed or rejected.</returns>
    /// <exception cref="HttpProblem">The address has too many failed logins.</exception>
    public ValueTask<VerifiedCredential?> VerifyAsync(string header, HttpPeer peer) =>
        // Kestrel reuses the string while a connection repeats a header.
        peer.LastLogin is { } last && ReferenceEquals(last.Header, header) && Environment.TickCount64 < last.UntilMs
            && IsValid(last.Credential)
            ? new(last.Credential)
            : LookUpAsync(header, peer);

    private async ValueTask<VerifiedCredential?> LookUpAsync(string header, HttpPeer peer)
    {
        if (AuthorizationHeader.TryParse(header) is not var (user, secret))
        {
            return null;
        }

        if (user is not null && !ReferenceEquals(peer.LastLogin?.Header, header))
        {
            limit.ThrowIfReached(peer.Address.ToString()); // A cache hit would otherwise confirm a guess.
        }

        var key = (peer.Address, Convert.ToHexString(HMACSHA256.HashData(hashKey, MemoryMarshal.AsBytes(header.AsSpan()))));
        Verification? entry;
        lock (gate)
        {
            if (!entries.TryGetValue(key, out entry) || entry.IsStale)
            {
                if (entries.Count >= MaxEntries)
                {
                    entries.Clear();
                }

                // A client that repeats an outdated password is not guessing, and must not lock out its neighbours.
                var isGuess = entry is not { Result.IsCompletedSuccessfully: true };
                entries[key] = entry = new Verification(Task.Run(() => CheckAsync(user, secret, peer.Address, isGuess)));
            }
        }

        var credential = await entry.Result.ConfigureAwait(false);
        peer.LastLogin = credential is null ? null : new(header, credential, entry.StartedMs + AcceptedMs);
        return credential;
    }

    private async Task<VerifiedCredential?> CheckAsync(string? user, string secret, IPAddress address, bool isGuess)
    {
        var (gateway, listener) = (node.Gateway!, node.ClientListener.Name);
        if (user is null)
        {
            return await gateway.VerifyTokenAsync(listener, secret, address, CancellationToken.None).ConfigureAwait(false);
        }

        await hashing.WaitAsync().ConfigureAwait(false);
        try
        {
            if (isGuess)
            {
                limit.ThrowIfReached(address.ToString());
            }

            var verified = await gateway.VerifyPasswordAsync(listener, user, secret, address, CancellationToken.None).ConfigureAwait(false);
            if (verified is null && isGuess)
            {
                limit.Enter(address.ToString());
            }

            return verified;
        }
        finally
        {
            hashing.Release();
        }
    }

    private sealed record Verification(Task<VerifiedCredential?> Result)
    {
        public long StartedMs { get; } = Environment.TickCount64;

        public bool IsStale => Result switch
        {
            { IsCompleted: false } => false,
            { IsCompletedSuccessfully: false } => true,
            { Result: { } credential } => Environment.TickCount64 - StartedMs >= AcceptedMs || !IsValid(credential),
            _ => Environment.TickCount64 - StartedMs >= RejectedMs,
        };
    }
}
