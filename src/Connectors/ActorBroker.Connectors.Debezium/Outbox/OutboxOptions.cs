using ActorBroker.Connect;

namespace ActorBroker.Connectors.Debezium.Outbox;

internal enum OutboxUpdateHandling
{
    Warn,
    Error,
    Fatal,
}

/// <summary>The settings that name the span context's column.</summary>
[IgnoredSettings("The trace context is passed on in headers, but no spans are recorded.", "tracing.operation.name",
    "tracing.with.context.field.only")]
internal class SpanContextOptions
{
    [Setting("tracing.span.context.field", "The column with the trace context, which is copied to the headers.",
        Importance = SettingImportance.Low)]
    public string SpanContextField { get; init; } = "tracingspancontext";

    [Setting("tracing.span.context.format", "The format of the trace context.", OneOf = ["properties", "json"],
        Importance = SettingImportance.Low)]
    public string SpanContextFormat { get; init; } = "properties";
}

/// <summary>
/// The settings of an outbox router. Those for tables start with <c>table.</c> and those for MongoDB with <c>collection.</c>, so a
/// derived class overrides the virtual properties to name them.
/// </summary>
internal abstract class OutboxOptions : SpanContextOptions
{
    public abstract string IdField { get; init; }

    /// <summary>Gets the key's column, or an empty string for records without a key.</summary>
    public abstract string KeyField { get; init; }

    public abstract string PayloadField { get; init; }

    public virtual string? TimestampField { get; init; }

    public virtual string? VersionField { get; init; }

    public virtual IReadOnlyList<string> AdditionalFields { get; init; } = [];

    public virtual bool RequiresAdditionalFields { get; init; } = true;

    public virtual OutboxUpdateHandling Updates { get; init; }

    /// <summary>Gets the first word of the settings' names, for error messages.</summary>
    public abstract string Prefix { get; }

    [Setting("route.by.field", "The column whose value selects the topic.", Importance = SettingImportance.High)]
    public string RouteField { get; init; } = "aggregatetype";

    [Setting("route.topic.regex", "A Java regular expression for the routing value. A value that does not match is itself the topic.")]
    public string RoutePattern { get; init; } = "(?<routedByValue>.*)";

    [Setting("route.topic.replacement", "The topic, in which $1 and ${name} are groups of the match.", Importance = SettingImportance.High)]
    public string RouteReplacement { get; init; } = "outbox.event.${routedByValue}";

    [Setting("route.tombstone.on.empty.payload", "Whether a null or blank payload becomes a tombstone.")]
    public bool TombstoneOnEmptyPayload { get; init; }
}
