using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Azure.Security;
using ActorBroker.Model.Access;
using ActorBroker.Model.Security;
using Microsoft.AspNetCore.Http;
using static ActorBroker.Azure.Security.SharedAccessKeys;

namespace ActorBroker.Azure.Administration.EventGrid;

/// <summary>Verifies the keys and tokens of Event Grid's clients, which have no names. This class is thread-safe.</summary>
internal sealed class GridKeys(ServiceContext context)
{
    private const string KeyName = "aeg-sas-key";
    private const string SignatureField = "&s=";

    private readonly KeyDirectory keys = new(context);

    /// <summary>Returns the user of a request. A node without keys and without authentication accepts any key, or none.</summary>
    /// <param name="path">The request's path, without a slash at either end.</param>
    /// <param name="right">Decides between keys with the same value.</param>
    /// <exception cref="ServiceException">The credential is missing, wrong, expired or for another path (401).</exception>
    public async ValueTask<AdmittedUser> VerifyAsync(HttpContext http, string path, KeyRights right)
    {
        var headers = http.Request.Headers;
        var (scheme, credential) = headers.Authorization.ToString().Split(' ', 2, StringSplitOptions.TrimEntries) is [var word, var rest]
            ? (word.ToLowerInvariant(), rest)
            : ("", "");
        var token = scheme == "sharedaccesssignature" ? credential : headers["aeg-sas-token"].FirstOrDefault();

        // A query turns the plus signs of a key that was not escaped into spaces.
        var key = scheme == "sharedaccesskey" ? credential
            : headers[KeyName].FirstOrDefault() ?? http.Request.Query[KeyName].FirstOrDefault()?.Replace(' ', '+');
        var match = key is not null ? candidate => candidate.Match(key) : token is not null ? ReadToken(token, path) : null;
        if (keys.IsOpen)
        {
            return new(Caller.Anonymous, PrincipalGroups.None);
        }

        if (match is null)
        {
            return scheme == "bearer"
                ? (await new SharedAccessKeys(context).VerifyAsync(headers.Authorization, path, AddressOf(http))).User
                : throw Rejected($"The request must have the header {KeyName}, aeg-sas-token or Authorization.");
        }

        return keys.FindByValue(match).MaxBy(user => user.Rights.HasFlag(right)) ?? throw Rejected(key is not null
            ? "The key is not one of azure.keys."
            : "The token is not signed with a key of azure.keys. A key must be in Base64 to sign a token.");
    }

    private static IPAddress AddressOf(HttpContext http) => http.Connection.RemoteIpAddress ?? IPAddress.None;

    /// <summary>Checks a token's expiry and scope, and returns the check of its signature.</summary>
    private static Func<SharedAccessKey, Secret?> ReadToken(string token, string path)
    {
        var end = token.LastIndexOf(SignatureField, StringComparison.Ordinal);
        if (end < 0 || token[..end].Split('&') is not [['r', '=', .. var resource], ['e', '=', .. var expiry]]
            || !DateTimeOffset.TryParse(
                WebUtility.UrlDecode(expiry).Replace('\u202f', ' '), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal,
                out var until))
        {
            throw Rejected("The token is malformed. It must have the form r=URL&e=EXPIRY&s=SIGNATURE.");
        }

        var scope = EntityPath.OfUri(WebUtility.UrlDecode(resource));
        if (HasPassed(until.ToUnixTimeSeconds()))
        {
            throw Rejected("The token has expired. Check the clocks of the client and the node.");
        }

        if (!EntityPath.Covers(scope, path) && !EntityPath.Covers(scope, path.Split(':')[0]))
        {
            throw Rejected($"The token is for '/{scope}', and not for '/{path}'.");
        }

        // The signature covers the text as the client has encoded it.
        var signed = Encoding.UTF8.GetBytes(token[..end]);
        var signature = Uri.UnescapeDataString(token[(end + SignatureField.Length)..]);
        return key => key.Match(signature, value => Decode(value) is { } bytes
            ? Convert.ToBase64String(HMACSHA256.HashData(bytes, signed))
            : RandomNumberGenerator.GetHexString(32));
    }

    /// <summary>
    /// Decodes Base64 as the SDKs do, which ignore the unused bits of the last character. .NET 11 rejects such a key, but the emulators'
    /// examples have one.
    /// </summary>
    private static byte[]? Decode(string key)
    {
        var digits = key.TrimEnd('=');
        var padded = digits.PadRight((digits.Length + 3) / 4 * 4, 'A');
        return System.Buffers.Text.Base64.IsValid(padded, out var length) && length == padded.Length / 4 * 3
            ? Convert.FromBase64String(padded)[..(digits.Length * 3 / 4)]
            : null;
    }
}
