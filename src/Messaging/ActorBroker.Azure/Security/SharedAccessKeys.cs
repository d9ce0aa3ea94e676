using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Services.Runtime.Access;

namespace ActorBroker.Azure.Security;

/// <summary>What a valid token permits.</summary>
/// <param name="Principal">The principal to act as, such as <c>User:app</c>.</param>
/// <param name="ExpiresSeconds">The end of the token, in seconds since 1970.</param>
internal sealed record AccessGrant(string Principal, long ExpiresSeconds)
{
    /// <summary>Gets whether the token has expired by the real clock, by which clients sign it, whatever a test's clock shows.</summary>
    public bool HasExpired => TimeProvider.System.GetUtcNow().ToUnixTimeSeconds() >= ExpiresSeconds;
}

/// <summary>Verifies shared access keys, and the tokens that are signed with them. This class is thread-safe.</summary>
internal sealed class SharedAccessKeys(ServiceContext context)
{
    /// <summary>The name in the connection string of Microsoft's emulator.</summary>
    public const string EmulatorKeyName = "RootManageSharedAccessKey";

    public const string EmulatorKey = "SAS_KEY_VALUE";

    private const string Scheme = "SharedAccessSignature ";
    private const int MaxTokenLength = 4096;

    /// <summary>Gets whether the node has no keys and requires no authentication, so that a client needs no credentials.</summary>
    public bool IsOpen => context.Options.Azure.Keys.Count == 0 && !ServiceAuthenticator.IsRequiredBy(context.Node.ClientListener);

    /// <summary>Verifies a token of the form <c>SharedAccessSignature sr=…&amp;sig=…&amp;se=…&amp;skn=…</c>.</summary>
    /// <param name="path">What the client wants to use, as <see cref="EntityPath"/> returns it. The token must cover it.</param>
    /// <exception cref="ServiceException">The token is malformed, forged, expired or for another path (401).</exception>
    public AccessGrant Verify(string? token, string path)
    {
        var (resource, signature, expiry, name) = Parse(token);
        var known = Find(WebUtility.UrlDecode(name));
        var expected = HMACSHA256.HashData(Encoding.UTF8.GetBytes(known?.Key ?? ""), Encoding.UTF8.GetBytes($"{resource}\n{expiry}"));
        if (!AreEqual(Convert.ToBase64String(expected), Uri.UnescapeDataString(signature)) || known is null)
        {
            throw Rejected(IsOpen
                ? $"InvalidSignature: The node has no keys. Set azure.keys, or use the key {EmulatorKeyName} with the value {EmulatorKey}."
                : "InvalidSignature: The token is not signed with a key of azure.keys. Check SharedAccessKeyName and SharedAccessKey.");
        }

        var grant = new AccessGrant(known.Value.Principal, long.Parse(expiry, CultureInfo.InvariantCulture));
        var scope = EntityPath.OfUri(WebUtility.UrlDecode(resource));
        return grant.HasExpired ? throw Rejected("ExpiredToken: The token has expired. Check the clocks of the client and the node.")
            : !EntityPath.Covers(scope, path) ? throw Rejected($"InvalidAudience: The token is for '{scope}', and not for '{path}'.")
            : grant;
    }

    /// <summary>Returns the principal of a key that a client presents as a password; null if the name or the key is wrong.</summary>
    public string? FindPrincipal(string name, string key) => Find(name) is { } known && AreEqual(known.Key, key) ? known.Principal : null;

    private static ServiceException Rejected(string reason) => new(401, "INVALID_TOKEN", reason);

    /// <summary>Compares hashes, so that the time reveals not even the length.</summary>
    private static bool AreEqual(string expected, string given) => CryptographicOperations.FixedTimeEquals(
        SHA256.HashData(Encoding.UTF8.GetBytes(expected)), SHA256.HashData(Encoding.UTF8.GetBytes(given)));

    private static (string Resource, string Signature, string Expiry, string Name) Parse(string? token)
    {
        if (token is not { Length: <= MaxTokenLength } || !token.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase))
        {
            throw Rejected("MissingToken: Expected a SharedAccessSignature token. Use a connection string with a shared access key.");
        }

        var fields = token[Scheme.Length..].Trim().Split('&').Select(static field => field.Split('=', 2))
            .ToLookup(static field => field[0], static field => field.ElementAtOrDefault(1));
        return (Single("sr"), Single("sig"), Single("se"), Single("skn")) is ({ } resource, { } signature, { } expiry, { } name)
            && long.TryParse(expiry, NumberStyles.None, CultureInfo.InvariantCulture, out _)
                ? (resource, signature, expiry, name)
                : throw Rejected("MalformedToken: A token needs each of sr, sig, se and skn once, and se must be in seconds since 1970.");

        string? Single(string field) => fields[field].ToList() is [var value] ? value : null;
    }

    /// <remarks>Everyone knows the emulator's key, so it permits only what a client without credentials may do.</remarks>
    private (string Principal, string Key)? Find(string name)
    {
        foreach (var (known, key) in context.Options.Azure.Keys)
        {
            if (known.Equals(name, StringComparison.OrdinalIgnoreCase))
            {
                return ($"User:{known}", key.Value);
            }
        }

        return IsOpen && name.Equals(EmulatorKeyName, StringComparison.OrdinalIgnoreCase) ? (Caller.Anonymous, EmulatorKey) : null;
    }
}
