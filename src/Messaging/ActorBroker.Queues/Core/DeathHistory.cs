using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Core;

internal enum DeathReason
{
    Rejected,
    Expired,
    MaxLength,
    DeliveryLimit,
}

/// <summary>Writes and reads RabbitMQ's x-death headers.</summary>
internal static class DeathHistory
{
    public const string Header = "x-death";

    /// <summary>Returns the message to publish to the queue's dead-letter exchange.</summary>
    public static QueueMessage ToDeadLetter(QueueMessage message, string queue, QueueSettings settings, DeathReason why, long nowMs)
    {
        var (properties, headers) = (message.Properties, message.Properties.Headers ?? FieldTable.Empty);
        var reason = why switch
        {
            DeathReason.Rejected => "rejected",
            DeathReason.Expired => "expired",
            DeathReason.MaxLength => "maxlen",
            _ => "delivery_limit",
        };
        var deaths = message.IsRepublished ? [] : Read(message).ToList();
        var earlier = deaths.Find(death => Equals(death["queue"], queue) && Equals(death["reason"], reason));
        var latest = earlier?.With("count", (FieldTable.AsInteger(earlier["count"]) ?? 1) + 1) ?? FieldTable.Of(
            ("count", 1L), ("reason", reason), ("queue", queue), ("time", new FieldTimestamp(nowMs / 1000)), ("exchange", message.Exchange),
            ("routing-keys", MessageRouter.KeysIn(headers["CC"]).Prepend(message.RoutingKey).ToArray<object?>()));
        latest = earlier is null && properties.Expiration is { } ttl ? latest.With("original-expiration", ttl) : latest;
        headers = headers.With(Header, deaths.Where(death => death != earlier).Prepend(latest).ToArray<object?>());
        foreach (var prefix in deaths is [] ? ["x-first-death-", "x-last-death-"] : new[] { "x-last-death-" })
        {
            headers = headers.With(prefix + "queue", queue).With(prefix + "reason", reason).With(prefix + "exchange", message.Exchange);
        }

        var key = settings.DeadLetterRoutingKey;
        return message with
        {
            Exchange = settings.DeadLetterExchange ?? "",
            RoutingKey = key ?? message.RoutingKey,
            IsRepublished = false,
            HiddenKeys = key is null ? message.HiddenKeys : [],
            Properties = properties with { Expiration = null, Headers = key is null ? headers : headers.Without("CC") },
        };
    }

    /// <summary>Returns whether a dead letter has already left a queue, and no consumer has rejected it since.</summary>
    public static bool IsCycle(QueueMessage letter, string queue) =>
        Read(letter).TakeWhile(static death => death["reason"] is not "rejected").Any(death => Equals(death["queue"], queue));

    /// <summary>Returns a message's deaths, the latest first.</summary>
    public static IEnumerable<FieldTable> Read(QueueMessage message) =>
        (message.Properties.Headers?[Header] as object?[] ?? []).OfType<FieldTable>();
}
