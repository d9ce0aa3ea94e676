using System.Buffers;
using System.Buffers.Text;
using System.Text.Json;

namespace ActorBroker.Client;

/// <summary>Tokens that nobody signed, which Kafka takes for development where nothing else is set.</summary>
internal static class UnsecuredToken
{
    private const int LifetimeSeconds = 3600;

    public static string For(string subject, TimeProvider time)
    {
        var now = time.GetUtcNow().ToUnixTimeSeconds();
        var header = Part(static claims => claims.WriteString("alg", "none"));
        return $"{header}.{Part(claims =>
        {
            claims.WriteString("sub", subject);
            claims.WriteNumber("iat", now);
            claims.WriteNumber("exp", now + LifetimeSeconds);
        })}.";
    }

    private static string Part(Action<Utf8JsonWriter> write)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var claims = new Utf8JsonWriter(bytes))
        {
            claims.WriteStartObject();
            write(claims);
            claims.WriteEndObject();
        }

        return Base64Url.EncodeToString(bytes.WrittenSpan);
    }
}
