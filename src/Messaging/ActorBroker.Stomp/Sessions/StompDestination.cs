using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using ActorBroker.Model.Text;
using ActorBroker.Queues.Conversions;
using ActorBroker.Queues.Messages;
using ActorBroker.Stomp.Wire;

namespace ActorBroker.Stomp.Sessions;

/// <summary>A destination in RabbitMQ's notation, as an exchange and a routing key. A queue's exchange is empty.</summary>
internal sealed record StompDestination(string Prefix, string Exchange, string Key)
{
    public const string Queue = "/queue/";
    public const string ExistingQueue = "/amq/queue/";
    public const string TemporaryQueue = "/temp-queue/";
    public const string ReplyQueue = "/reply-queue/";
    public const string Topic = "/topic/";

    private const string NamedExchange = "/exchange/";
    private const string TopicExchange = "amq.topic";

    private static readonly string[] Prefixes = [Queue, Topic, NamedExchange, ExistingQueue, TemporaryQueue, ReplyQueue];

    public static string? PrefixOf(string text) => Array.Find(Prefixes, prefix => text.StartsWith(prefix, StringComparison.Ordinal));

    public static StompDestination Of(StompFrame frame)
    {
        var text = frame.Require("destination", "Missing destination");

        // A name without a leading slash is a queue.
        var prefix = PrefixOf(text) ?? (text is ['/', ..] ? throw Invalid("Unknown destination") : "");
        var names = text[prefix.Length..].Split('/').Select(static name => name.Replace("%2F", "/", StringComparison.Ordinal)).ToArray();
        StompDestination destination = (prefix, names) switch
        {
            (ReplyQueue, _) => new(prefix, "", text[prefix.Length..]),
            (Queue or "", [not "" and var name]) => new(Queue, "", name),
            (ExistingQueue, [not "" and var name]) => new(prefix, "", name),
            (Topic, [not "" and var key]) => new(prefix, TopicExchange, key),
            (NamedExchange, [not "" and var name]) => new(prefix, name, ""),
            (NamedExchange, [not "" and var name, var key]) => new(prefix, name, key),
            _ => throw Invalid(prefix is "" ? "Unknown destination" : "Invalid destination"),
        };
        return MessageConversions.IsShort(destination.Exchange) && MessageConversions.IsShort(destination.Key)
            ? destination
            : throw frame.Invalid("destination", $"made of names of up to {MessageDecoder.MaxShortBytes} bytes");

        StompException Invalid(string title) => new(title, $"'{TextInput.Excerpt(text)}' is not a valid destination. Use /queue/NAME, "
            + "/amq/queue/NAME, /topic/KEY or /exchange/NAME/KEY, and write a slash in a name as %2F.");
    }

    /// <summary>Returns the destination to which a message was sent.</summary>
    public static string Format(QueueMessage message) => (Escape(message.Exchange), Escape(message.RoutingKey)) switch
    {
        ("", var key) => Queue + key,
        (TopicExchange, var key) => Topic + key,
        (var exchange, "") => NamedExchange + exchange,
        var (exchange, key) => $"{NamedExchange}{exchange}/{key}",
    };

    /// <summary>Returns RabbitMQ's name for a subscription's queue, so that a durable subscriber finds its moved messages.</summary>
    /// <remarks>It is a hash of the pair of key and id in Erlang's external term format.</remarks>
    [SuppressMessage("Security", "CA5351", Justification = "The hash only shortens a name.")]
    public string NameSubscription(string id)
    {
        return $"stomp-subscription-{Base64Url.EncodeToString(MD5.HashData([131, 104, 2, .. Term(Key), .. Term(id)]))}";

        static byte[] Term(string text) =>
            RawText.Encode(text) is [_, ..] bytes ? [107, (byte)(bytes.Length >> 8), (byte)bytes.Length, .. bytes] : [106];
    }

    private static string Escape(string name) => name.Replace("/", "%2F", StringComparison.Ordinal);
}
