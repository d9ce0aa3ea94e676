using System.Runtime.InteropServices;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Topics;
using ActorBroker.Mqtt.Wire;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>Decides what one client may do: by Kafka's ACLs on the Kafka topic, and by mqtt.permissions on the MQTT topic.</summary>
internal sealed class SessionAccess(SessionShare services, IClientIdentity identity, string clientId)
{
    private const int CacheMs = 1000;

    private readonly TopicPermissions permissions = PermissionsOf(services.Permissions, identity.Principal, identity.Groups, clientId);
    private readonly List<(bool IsWrite, string Topic, bool IsAllowed)> cached = [];
    private long cachedMs;

    public IClientIdentity Identity => identity;

    /// <summary>Gets the Kafka topics whose last check for Read has failed; null if none has.</summary>
    public string[]? Unreadable { get; private set; }

    public ReadRules? ReadRules => permissions.ToReadRules();

    public static TopicPermissions PermissionsOf(PermissionIndex rules, string principal, IEnumerable<string> groups, string clientId) =>
        TopicPermissions.Of(
            rules, groups.Append(principal), principal == SessionTerms.Anonymous
                ? null
                : principal.Split(':', 2)[^1], clientId);

    public static MqttException Unavailable() => new(ReasonCode.ServerBusy, "the node cannot check permissions at the moment");

    /// <summary>Returns null if the client may publish to a topic.</summary>
    /// <exception cref="MqttException">The node cannot tell.</exception>
    public PublishRefusal? CheckPublish(string topic, string kafkaTopic) =>
        TopicFilters.LevelsOf(topic) > services.Context.Options.MaxTopicLevels
            ? new(ReasonCode.TopicNameInvalid, "the topic has more levels than mqtt.max-topic-levels")
        : TopicFilters.IsSystem(topic) && (TopicFilters.IsReserved(topic) || topic != TopicFilters.BridgeStateOf(clientId))
            ? new(ReasonCode.NotAuthorized, "only the broker publishes to $SYS")
        : permissions.IsDenied(isPublish: true, topic) || !permissions.IsAllowed(isPublish: true, topic)
            ? Deny(
                isWrite: true, topic, ReasonCode.NotAuthorized, $"mqtt.permissions does not let {identity.Principal} publish to this topic")
        : Allows(isWrite: true, kafkaTopic) ?? throw Unavailable() ? null
        : new(ReasonCode.NotAuthorized, $"{identity.Principal} needs Write on the Kafka topic {kafkaTopic}");

    /// <summary>Returns null if the client may subscribe to a valid filter.</summary>
    /// <inheritdoc cref="CheckPublish"/>
    public PublishRefusal? CheckSubscribe(string filter)
    {
        // A member that had to skip messages would take them from the others.
        var (pattern, isShared) = (TopicFilters.PatternOf(filter)!, TopicFilters.IsShared(filter));
        if (!(isShared ? permissions.IsAllowed(isPublish: false, pattern) : permissions.IsPartlyAllowed(pattern)))
        {
            return Deny(
                isWrite: false, filter, ReasonCode.NotAuthorized,
                $"mqtt.permissions does not let {identity.Principal} subscribe to this filter");
        }

        if (isShared ? permissions.IsPartlyDenied(pattern) : permissions.IsDenied(isPublish: false, pattern))
        {
            return Deny(isWrite: false, filter, ReasonCode.UnspecifiedError, "the subscription is not accepted");
        }

        var topics = services.Rules.KafkaTopicsOf(pattern).Distinct().ToList();
        var denied = topics.FindAll(topic => !(Allows(isWrite: false, topic) ?? throw Unavailable()));
        return denied.Count == 0 || (!isShared && denied.Count < topics.Count)
            ? null
            : new(ReasonCode.NotAuthorized, $"{identity.Principal} needs Read on the Kafka topic {denied[0]}");
    }

    /// <summary>Returns whether the client may get a message; null if the node cannot tell.</summary>
    public bool? MayRead(MqttMessage message) => TopicFilters.IsReserved(message.Topic) ? false : MayReadTopic(message);

    /// <summary>Like <see cref="MayRead"/>, but also for the broker's own messages, which no record may imitate.</summary>
    public bool? MayReadTopic(MqttMessage message) =>
        permissions.IsDenied(isPublish: false, message.Topic) || !permissions.IsAllowed(isPublish: false, message.Topic)
            ? false
            : Allows(isWrite: false, message.KafkaTopic);

    private PublishRefusal Deny(bool isWrite, string topic, ReasonCode code, string reason)
    {
        identity.AuditDenial(isWrite, topic);
        return new(code, reason);
    }

    private bool? Allows(bool isWrite, string topic)
    {
        if (services.Context.UptimeMs - cachedMs >= CacheMs)
        {
            cached.Clear();
            cachedMs = services.Context.UptimeMs;
        }

        foreach (var entry in CollectionsMarshal.AsSpan(cached))
        {
            if (entry.IsWrite == isWrite && entry.Topic == topic)
            {
                return entry.IsAllowed;
            }
        }

        var result = identity.Allows(isWrite, topic);
        if (result is { } isAllowed)
        {
            cached.Add((isWrite, topic, isAllowed));
            if (!isWrite && isAllowed == (Unreadable?.Contains(topic) == true))
            {
                Unreadable = isAllowed ? [.. Unreadable!.Except([topic])] : [.. Unreadable ?? [], topic];
            }
        }

        return result;
    }
}
