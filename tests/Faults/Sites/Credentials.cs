using System.Buffers.Text;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using ActorBroker.Client;

namespace ActorBroker.FaultHarness;

/// <summary>A user's credentials for Kafka clients, for HTTP requests and for <c>actorbroker</c> commands.</summary>
internal sealed record Credentials(ClientSecurity? Kafka, AuthenticationHeaderValue? Http, string[] Arguments)
{
    public static Credentials Anonymous { get; } = new(null, null, []);

    /// <summary>Creates credentials for SCRAM over TLS, which trust the certificate authorities of the process.</summary>
    /// <param name="directory">The directory for the commands' properties file.</param>
    public static Credentials Scram(string directory, string user, string password)
    {
        const string mechanism = "SCRAM-SHA-512";
        var properties = Write(
            directory, "security.protocol=SASL_SSL", $"sasl.mechanism={mechanism}", $"sasl.username={user}", $"sasl.password={password}");
        return new Credentials(
            new ClientSecurity { Tls = new(), Sasl = new ClientSasl { Mechanism = mechanism, UserName = user, Password = password } },
            new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"))),
            ["--command-config", properties]);
    }

    /// <summary>Creates credentials with an unsigned OAuth token that lists the user's groups.</summary>
    /// <param name="directory">The directory for the commands' properties file.</param>
    public static Credentials OAuth(string directory, string user, params string[] groups)
    {
        var now = DateTimeOffset.UtcNow;
        var claims = new { sub = user, groups, iat = now.ToUnixTimeSeconds(), exp = now.AddDays(1).ToUnixTimeSeconds() };
        var token = $"{Encode(new { alg = "none" })}.{Encode(claims)}.";
        var properties = Write(
            directory, "security.protocol=SASL_PLAINTEXT", "sasl.mechanism=OAUTHBEARER",
            $"sasl.oauthbearer.token.endpoint.url={new Uri(Write(directory, token)).AbsoluteUri}");
        return new Credentials(
            new ClientSecurity { Sasl = new ClientSasl { Mechanism = "OAUTHBEARER", Token = _ => ValueTask.FromResult(token) } },
            new AuthenticationHeaderValue("Bearer", token),
            ["--command-config", properties]);
    }

    private static string Encode(object part) => Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(part));

    private static string Write(string directory, params string[] lines)
    {
        var path = Path.GetFullPath(Path.Combine(directory, Path.GetRandomFileName()));
        File.WriteAllText(path, string.Join('\n', lines));
        return path;
    }
}
