using ActorBroker.Azure.Wire;

namespace ActorBroker.Azure.Rabbit;

/// <summary>An address in one of RabbitMQ's two formats. A queue is its name as the routing key of the default exchange.</summary>
/// <param name="Key">Null if each message's subject is its routing key.</param>
internal sealed record RabbitAddress(string Exchange, string? Key)
{
    public const string Management = "/management";

    private const string Formats =
        "Use /queues/NAME, /exchanges/NAME or /exchanges/NAME/KEY, and percent-encode each name, such as a slash as %2F.";

    /// <summary>Gets whether the address has the first format, which RabbitMQ 3 used.</summary>
    public bool IsFirstFormat { get; init; }

    /// <summary>Gets whether the address is <c>/queues/NAME</c>, which only RabbitMQ's clients use.</summary>
    public bool IsQueuePath { get; init; }

    /// <summary>Gets whether a link creates the queue if it is missing.</summary>
    public bool Declares { get; init; }

    /// <summary>Gets the queue's name; null for an exchange, and if each message names its queue.</summary>
    public string? Queue => Exchange is "" ? Key : null;

    public static RabbitAddress OfQueue(string name) => new("", name);

    /// <summary>Returns null if the text has neither format. A name without a prefix counts as none of them.</summary>
    public static RabbitAddress? Parse(string text) => text.Split('/') switch
    {
        ["", "queues", _, ..] when text["/queues/".Length..] is not "" and var name =>
            OfQueue(Uri.UnescapeDataString(name)) with { IsQueuePath = true },
        ["", "exchanges", not ("" or "amq.default") and var name, .. { Length: <= 1 } rest] =>
            new(Uri.UnescapeDataString(name), Uri.UnescapeDataString(rest.FirstOrDefault(""))),
        var parts => ParseFirstFormat(text, parts) is { } address ? address with { IsFirstFormat = true } : null,
    };

    /// <summary>Returns the address of a name without a prefix, which in the first format is a queue; null if it has a slash.</summary>
    public static RabbitAddress? ParseName(string text) =>
        text.Contains('/', StringComparison.Ordinal) ? null : OfQueue(Unescape(text)) with { IsFirstFormat = true, Declares = true };

    public static ConditionException Invalid(string text) => new(Conditions.InvalidField, $"'{text}' is not a valid address. {Formats}");

    private static RabbitAddress? ParseFirstFormat(string text, string[] parts) => parts switch
    {
        ["", "queue"] => new("", null),
        ["", "queue", not "" and var name] => OfQueue(Unescape(name)) with { Declares = true },
        ["", "amq", "queue", not "" and var name] => OfQueue(Unescape(name)),
        ["", "reply-queue", not "", ..] => OfQueue(text["/reply-queue/".Length..]),
        ["", "topic", not "" and var key] => new("amq.topic", Unescape(key)),
        ["", "exchange", not "" and var name, .. { Length: <= 1 } rest] =>
            new(Unescape(name), rest is [not "" and var key] ? Unescape(key) : null),
        _ => null,
    };

    private static string Unescape(string name) => name.Replace("%2F", "/", StringComparison.Ordinal);
}
