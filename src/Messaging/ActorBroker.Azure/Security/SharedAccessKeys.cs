using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Model.Security;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Security;

/// <summary>Verifies shared access keys, the tokens that are signed with them, and JWTs. This class is thread-safe.</summary>
internal sealed class SharedAccessKeys(ServiceContext context)
{
    /// <summary>The name in the connection string of Microsoft's emulator.</summary>
    public const string EmulatorKeyName = "RootManageSharedAccessKey";

    public const string EmulatorKey = "SAS_KEY_VALUE";

    private const string Scheme = "SharedAccessSignature ";
    private const string BearerScheme = "Bearer ";
    private const int MaxTokenLength = 4096;

    private readonly KeyDirectory keys = new(context);

    /// <inheritdoc cref="KeyDirectory.IsOpen"/>
    public bool IsOpen => keys.IsOpen;

    /// <summary>Verifies a JWT, or a token of the form <c>SharedAccessSignature sr=…&amp;sig=…&amp;se=…&amp;skn=…</c>.</summary>
    /// <param name="path">What the client wants to use, as <see cref="EntityPath"/> returns it. The token must cover it.</param>
    /// <param name="entity">The entity whose keys apply, if the path does not end with one.</param>
    /// <exception cref="ServiceException">The token is malformed, forged, expired or for another path (401).</exception>
    public Task<AccessGrant> VerifyAsync(string? token, string path, IPAddress from, string? entity = null) =>
        token?.StartsWith(BearerScheme, StringComparison.OrdinalIgnoreCase) == true ? VerifyJwtAsync(token[BearerScheme.Length..], from)
        : token?.Contains(' ', StringComparison.Ordinal) == false && token.AsSpan().Count('.') == 2 ? VerifyJwtAsync(token, from)
        : VerifySignatureAsync(token, path, entity ?? path);

    /// <summary>Returns the grants of a key that a client presents as a password; empty if no key matches.</summary>
    public async Task<List<AccessGrant>> VerifyPasswordAsync(string name, string password) =>
        keys.FindInNamespace(name, key => key.Match(password)) is { } grant ? [grant]
        : password.Length == BusKey.ValueLength ? await keys.FindInEntitiesAsync(name, null, key => key.Match(password))
        : [];

    /// <summary>Returns whether a token's end has passed. Clients sign by the real clock, whatever a test's clock shows.</summary>
    public static bool HasPassed(long endSeconds) => TimeProvider.System.GetUtcNow().ToUnixTimeSeconds() >= endSeconds;

    public static ServiceException Rejected(string reason) => new(401, "INVALID_TOKEN", reason);

    private static (string Resource, string Signature, string Expiry, string Name) Parse(string? token)
    {
        if (token is not { Length: <= MaxTokenLength } || !token.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase))
        {
            throw Rejected("MissingToken: Expected a SharedAccessSignature token or a JWT. Use a connection string with a key.");
        }

        var fields = token[Scheme.Length..].Trim().Split('&').Select(static field => field.Split('=', 2))
            .ToLookup(static field => field[0], static field => field.ElementAtOrDefault(1));
        return (Single("sr"), Single("sig"), Single("se"), Single("skn")) is ({ } resource, { } signature, { } expiry, { } name)
            && long.TryParse(expiry, NumberStyles.None, CultureInfo.InvariantCulture, out _)
                ? (resource, signature, expiry, name)
                : throw Rejected("MalformedToken: A token needs each of sr, sig, se and skn once, and se must be in seconds since 1970.");

        string? Single(string field) => fields[field].ToList() is [var value] ? value : null;
    }

    private async Task<AccessGrant> VerifySignatureAsync(string? token, string path, string entity)
    {
        var (resource, signature, expiry, name) = Parse(token);
        name = WebUtility.UrlDecode(name);
        var grant = keys.FindInNamespace(name, Match)
            ?? (await keys.FindInEntitiesAsync(name, entity, Match)).FirstOrDefault()
            ?? throw Rejected($"InvalidSignature: The token is not signed with a key of azure.keys or of '{EntityPath.RootOf(entity)}'. "
                + (IsOpen
                    ? $"The node has no keys, so it accepts {EmulatorKeyName} with the value {EmulatorKey}."
                    : "Check SharedAccessKeyName and SharedAccessKey."));
        var scope = EntityPath.OfUri(WebUtility.UrlDecode(resource));
        var endSeconds = long.Parse(expiry, CultureInfo.InvariantCulture);
        return HasPassed(endSeconds) ? throw Rejected("ExpiredToken: The token has expired. Check the clocks of the client and the node.")
            : !EntityPath.Covers(scope, path) ? throw Rejected($"InvalidAudience: The token is for '{scope}', and not for '{path}'.")
            : grant with { IsValid = () => !HasPassed(endSeconds) && grant.IsValid() };

        Secret? Match(SharedAccessKey key) => key.Match(Uri.UnescapeDataString(signature), value =>
            Convert.ToBase64String(HMACSHA256.HashData(Encoding.UTF8.GetBytes(value), Encoding.UTF8.GetBytes($"{resource}\n{expiry}"))));
    }

    private async Task<AccessGrant> VerifyJwtAsync(string token, IPAddress from)
    {
        var listener = context.Node.ClientListener;
        if (listener.Sasl?.EnabledMechanisms.Contains("OAUTHBEARER") != true)
        {
            throw Rejected($"InvalidToken: A TokenCredential needs the SASL mechanism OAUTHBEARER on the listener {listener.Name}.");
        }

        var verified = await context.Node.Gateway!.VerifyTokenAsync(listener.Name, token.Trim(), from, context.Stopping)
            ?? throw Rejected("InvalidToken: The JWT's signature, issuer, audience or lifetime is wrong. The node's log has the reason.");
        return new(new(verified.Principal, verified.Groups), () => verified.IsValid(context.Time), static _ => true);
    }
}
