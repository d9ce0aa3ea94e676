using ActorBroker.Mqtt.Topics;

namespace ActorBroker.Mqtt.State;

/// <summary>Estimates the memory of sessions, including the records from which a new coordinator loads them.</summary>
internal static class SessionMemory
{
    private const int SessionBytes = 2 << 10;
    private const int SubscriptionBytes = 450;
    private const int LevelBytes = 150;

    public static long Of(string clientId, SessionTerms terms, MqttSubscription[]? subscriptions) => SessionBytes + (6L * clientId.Length)
        + (3L * (terms.Will?.Payload.Length ?? 0)) + (subscriptions?.Sum(static one => Of(one.Filter)) ?? 0);

    public static long Of(string filter) => SubscriptionBytes + (5L * filter.Length) + ((long)LevelBytes * TopicFilters.LevelsOf(filter));
}
