using System.Globalization;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Filters;

/// <summary>The properties in the scope <c>sys</c>.</summary>
internal static class SystemProperties
{
    private static readonly Dictionary<string, SystemProperty> All = new(StringComparer.OrdinalIgnoreCase)
    {
        ["MessageId"] = Text(static one => one.MessageId, static (one, text) => one with { MessageId = text }),
        ["CorrelationId"] = Text(static one => one.CorrelationId, static (one, text) => one with { CorrelationId = text }),
        ["To"] = Text(static one => one.To, static (one, text) => one with { To = text }),
        ["ReplyTo"] = Text(static one => one.ReplyTo, static (one, text) => one with { ReplyTo = text }),
        ["Label"] = Text(static one => one.Subject, static (one, text) => one with { Subject = text }),
        ["ContentType"] = Text(static one => one.ContentType, static (one, text) => one with { ContentType = text }),
        ["SessionId"] = Text(static one => one.GroupId, static (one, text) => one with { GroupId = SessionOf(text) }),
        ["ReplyToSessionId"] = Text(static one => one.ReplyToGroupId, static (one, text) => one with { ReplyToGroupId = SessionOf(text) }),
        ["TimeToLive"] = new(
            static scope => scope.Message.Properties.TtlMs is { } ms ? TimeSpan.FromMilliseconds(ms) : TimeSpan.MaxValue,
            static (one, value) => one with { Expiration = ExpirationOf((TimeSpan)RuleValues.Convert(value, typeof(TimeSpan))) }),
        ["ExpiresAtUtc"] = new(
            static scope => RuleValues.TimeOf(scope.Context.EnqueuedMs + scope.Message.Properties.TtlMs ?? long.MaxValue)),
        ["EnqueuedTimeUtc"] = new(static scope => RuleValues.TimeOf(scope.Context.EnqueuedMs)),
        ["ScheduledEnqueueTimeUtc"] = new(static scope => RuleValues.TimeOf(scope.Message.Properties.ScheduledMs ?? long.MinValue)),
        ["SequenceNumber"] = new(static scope => scope.Context.Sequence),
        ["EnqueuedSequenceNumber"] = new(static scope => scope.Context.Sequence),
        ["PartitionKey"] = new(static scope => scope.Message.RoutingKey is not "" and var key && key != scope.Context.Topic ? key : null),
        ["DeliveryCount"] = new(static _ => 1),
        ["Size"] = new(static scope => (long)scope.Message.Body.Length),
        ["DeadLetterSource"] = new(static scope => scope.Message.Properties.DeadLetterSource),
    };

    /// <exception cref="RuleException">The property is unknown or not supported.</exception>
    public static RuleExpression Reader(string name) => All.GetValueOrDefault(name)?.Read
        ?? throw new RuleException($"sys.{name} does not exist or is not supported. A rule can read {string.Join(", ", All.Keys)}");

    /// <summary>Returns a function that sets a property. As on Azure, a null or unknown value changes nothing.</summary>
    /// <exception cref="RuleException">The property cannot be set.</exception>
    public static Action<RuleScope, object?> Writer(string name)
    {
        var write = All.GetValueOrDefault(name)?.Write ?? throw new RuleException(
            $"sys.{name} cannot be set. An action can set {string.Join(", ", All.Keys.Where(static key => All[key].Write is not null))}");
        return (scope, value) =>
            scope.Change(value is null or UnknownValue ? scope.Message.Properties : write(scope.Message.Properties, value));
    }

    private static SystemProperty Text(Func<MessageProperties, string?> read, Func<MessageProperties, string, MessageProperties> write) =>
        new(scope => read(scope.Message.Properties), (properties, value) => write(properties, RuleValues.TextOf(value)));

    private static string SessionOf(string text) => text.Length <= BusEntityRules.MaxSessionIdLength
        ? text
        : throw new RuleException($"A session id can have at most {BusEntityRules.MaxSessionIdLength} characters.");

    /// <summary>A time to live that is too long to store is the same as none.</summary>
    private static string? ExpirationOf(TimeSpan ttl)
    {
        var text = ((long)Math.Ceiling(ttl.TotalMilliseconds)).ToString(CultureInfo.InvariantCulture);
        return ttl <= TimeSpan.Zero ? throw new RuleException("sys.TimeToLive must be positive.")
            : MessageProperties.ParseTtl(text) is null ? null
            : text;
    }

    private sealed record SystemProperty(RuleExpression Read, Func<MessageProperties, object, MessageProperties>? Write = null);
}
