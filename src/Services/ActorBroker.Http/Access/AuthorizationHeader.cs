using System.Text;
using System.Text.Unicode;

namespace ActorBroker.Http.Access;

/// <summary>Parses Basic (RFC 7617) and Bearer (RFC 6750) credentials.</summary>
internal static class AuthorizationHeader
{
    private const string Basic = "Basic ";
    private const string Bearer = "Bearer ";

    /// <returns>The user and password, or a null user and the token. Null if the header is malformed.</returns>
    public static (string? User, string Secret)? TryParse(string header)
    {
        if (header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase))
        {
            return (null, header[Bearer.Length..].Trim());
        }

        var buffer = new byte[header.Length];
        if (!header.StartsWith(Basic, StringComparison.OrdinalIgnoreCase)
            || !Convert.TryFromBase64Chars(header.AsSpan(Basic.Length), buffer, out var length))
        {
            return null;
        }

        // Some clients encode credentials as Latin-1, whatever the challenge specifies.
        var bytes = buffer.AsSpan(0, length);
        var text = (Utf8.IsValid(bytes) ? Encoding.UTF8 : Encoding.Latin1).GetString(bytes);
        return text.Split(':', 2) is [{ Length: > 0 } user, var password] ? (user, password) : null;
    }
}
