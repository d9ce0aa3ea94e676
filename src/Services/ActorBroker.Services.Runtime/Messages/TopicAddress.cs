using System.Buffers.Text;
using System.Text;

namespace ActorBroker.Services.Runtime.Messages;

/// <summary>A record key in a Kafka topic, as a reply address that looks like a queue's name: <c>amq.kafka.TOPIC/KEY</c>.</summary>
internal sealed record TopicAddress(string Topic, string Key)
{
    /// <summary>Followed by a Kafka topic's name, this is the exchange that stands for the topic.</summary>
    public const string Prefix = "amq.kafka.";

    private const string Marker = "~base64~";

    public string Exchange => Prefix + Topic;

    /// <summary>Returns null for any other text.</summary>
    public static TopicAddress? Parse(string text) =>
        text.StartsWith(Prefix, StringComparison.Ordinal) && text[Prefix.Length..].Split('/', 2) is [var topic, not "" and var key]
            ? new(topic, IsEncoded(key) ? Encoding.UTF8.GetString(Base64Url.DecodeFromChars(key.AsSpan(Marker.Length))) : key)
            : null;

    /// <summary>Parses the destination of a publish. Some frameworks split a reply address into an exchange and a routing key.</summary>
    public static TopicAddress? Parse(string exchange, string routingKey) => IsEncoded(routingKey) ? Parse($"{exchange}/{routingKey}")
        : Parse(routingKey) is { } whole && (exchange is "" || exchange == whole.Exchange) ? whole
        : null;

    /// <summary>Azure's SDKs put an address into a URI, so a key that would not survive there is encoded.</summary>
    public override string ToString() =>
        $"{Exchange}/{(Key.Split('/').All(IsPlain) ? Key : Marker + Base64Url.EncodeToString(Encoding.UTF8.GetBytes(Key)))}";

    private static bool IsEncoded(string key) =>
        key.StartsWith(Marker, StringComparison.Ordinal) && Base64Url.IsValid(key.AsSpan(Marker.Length));

    private static bool IsPlain(string level) =>
        level.Trim('.') is not "" && level.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_');
}
