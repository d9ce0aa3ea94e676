using System.Globalization;
using System.Xml;
using ActorBroker.Model.Options;
using ActorBroker.Model.Text;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Administration.Settings;

/// <summary>Reads and writes the settings of entities as text, by their names in the administration API and in Config.json.</summary>
internal sealed class EntitySettings(BrokerOptions options)
{
    public const string ForwardTo = "ForwardTo";
    public const string ForwardDeadLettersTo = "ForwardDeadLetteredMessagesTo";

    private const string MaxMessageSize = "MaxMessageSizeInKilobytes";
    private const string UserMetadata = "UserMetadata";
    private const int MaxMetadataLength = 1024;

    private static readonly Dictionary<string, Setting> All = new Setting[]
    {
        Duration("LockDuration", static one => one.LockDurationMs, static (one, ms) => one with { LockDurationMs = ms ?? long.MaxValue }),
        Duration("DefaultMessageTimeToLive", static one => one.TtlMs, static (one, ms) => one with { TtlMs = ms }),
        Duration("AutoDeleteOnIdle", static one => one.IdleTimeoutMs, static (one, ms) => one with { IdleTimeoutMs = ms }),
        Duration("DuplicateDetectionHistoryTimeWindow",
            static one => one.DuplicateWindowMs, static (one, ms) => one with { DuplicateWindowMs = ms ?? long.MaxValue }),
        Number("MaxSizeInMegabytes", static one => one.MaxSizeMegabytes, static (one, size) => one with { MaxSizeMegabytes = size }),
        Number("MaxDeliveryCount", static one => one.MaxDeliveryCount, static (one, count) => one with { MaxDeliveryCount = count }),
        Number(MaxMessageSize, static one => one.MaxMessageKilobytes, static (one, size) => one with { MaxMessageKilobytes = size }),
        Flag("RequiresSession", static one => one.RequiresSession, static (one, isOn) => one with { RequiresSession = isOn }),
        Flag("RequiresDuplicateDetection",
            static one => one.DetectsDuplicates, static (one, isOn) => one with { DetectsDuplicates = isOn }),
        Flag("DeadLetteringOnMessageExpiration",
            static one => one.DeadLettersOnExpiry, static (one, isOn) => one with { DeadLettersOnExpiry = isOn }),
        Flag("DeadLetteringOnFilterEvaluationExceptions",
            static one => one.DeadLettersOnFilterError, static (one, isOn) => one with { DeadLettersOnFilterError = isOn }),
        new("Status", static one => $"{one.Status}", static (one, text) => one with { Status = ParseStatus(text) }),
        new(ForwardTo, static one => one.ForwardTo, static (one, text) => one with { ForwardTo = ParseTarget(text) }),
        new(ForwardDeadLettersTo,
            static one => one.ForwardDeadLettersTo, static (one, text) => one with { ForwardDeadLettersTo = ParseTarget(text) }),
        new(UserMetadata, static one => one.Annotations[UserMetadata] as string, static (one, text) => text.Length <= MaxMetadataLength
            ? one with { Annotations = one.Annotations.With(UserMetadata, text) }
            : throw new FormatException($"it can have at most {MaxMetadataLength} characters")),
        Hint("EnableBatchedOperations", true), Hint("SupportOrdering", true), Hint("EnablePartitioning", false),
        Hint("EnableSubscriptionPartitioning", false), Hint("EnableExpress", false),
        Unsupported("IsAnonymousAccessible"), Unsupported("FilteringMessagesBeforePublishing"), Unsupported("IsClientAffine"),
    }.ToDictionary(static setting => setting.Name, StringComparer.OrdinalIgnoreCase);

    /// <summary>The elements of each kind of description, in the order of Azure's responses.</summary>
    private static readonly Dictionary<BusKind, string[]> Orders = new()
    {
        [BusKind.Queue] =
        [
            "LockDuration", "MaxSizeInMegabytes", "RequiresDuplicateDetection", "RequiresSession", "DefaultMessageTimeToLive",
            "DeadLetteringOnMessageExpiration", "DuplicateDetectionHistoryTimeWindow", "MaxDeliveryCount", "EnableBatchedOperations",
            "SizeInBytes", "MessageCount", "IsAnonymousAccessible", "AuthorizationRules", "Status", ForwardTo, "CreatedAt", "UpdatedAt",
            "AccessedAt", UserMetadata, "SupportOrdering", "CountDetails", "AutoDeleteOnIdle", "EnablePartitioning",
            "EntityAvailabilityStatus", ForwardDeadLettersTo, "EnableExpress", MaxMessageSize,
        ],
        [BusKind.Topic] =
        [
            "DefaultMessageTimeToLive", "MaxSizeInMegabytes", "RequiresDuplicateDetection", "DuplicateDetectionHistoryTimeWindow",
            "EnableBatchedOperations", "SizeInBytes", "FilteringMessagesBeforePublishing", "IsAnonymousAccessible", "AuthorizationRules",
            "Status", "CreatedAt", "UpdatedAt", "AccessedAt", UserMetadata, "SupportOrdering", "CountDetails", "SubscriptionCount",
            "AutoDeleteOnIdle", "EnablePartitioning", "EntityAvailabilityStatus", "EnableSubscriptionPartitioning", "EnableExpress",
            MaxMessageSize, "SqlFilterCount", "CorrelationFilterCount",
        ],
        [BusKind.Subscription] =
        [
            "LockDuration", "RequiresSession", "DefaultMessageTimeToLive", "DeadLetteringOnMessageExpiration",
            "DeadLetteringOnFilterEvaluationExceptions", "MessageCount", "MaxDeliveryCount", "EnableBatchedOperations", "Status", ForwardTo,
            "CreatedAt", "UpdatedAt", "AccessedAt", "CountDetails", UserMetadata, ForwardDeadLettersTo, "AutoDeleteOnIdle",
            "EntityAvailabilityStatus", "IsClientAffine",
        ],
    };

    private int MaxKilobytes => options.Queues.MaxMessageBytes >> 10;

    private int DefaultKilobytes => Math.Min(MaxKilobytes, TierLimits.Of(options)?.DefaultMessageKilobytes ?? int.MaxValue);

    /// <summary>Returns the names of a description's elements, including those that are not settings.</summary>
    public static IReadOnlyList<string> ElementsOf(BusKind kind) => Orders[kind];

    /// <summary>Returns the settings of an entity. Those without a value are missing.</summary>
    public OrderedDictionary<string, string> Read(BusEntity entity)
    {
        entity = entity with { MaxMessageKilobytes = Math.Min(entity.MaxMessageKilobytes ?? DefaultKilobytes, MaxKilobytes) };
        return new(
            from name in Orders[entity.Kind]
            let text = All.GetValueOrDefault(name)?.Read(entity)
            where text is not null
            select KeyValuePair.Create(name, text));
    }

    /// <summary>Returns an entity with several settings changed.</summary>
    public BusEntity Write(BusEntity entity, IEnumerable<(string Name, string Text)> values) =>
        values.Aggregate(entity, (one, value) => Write(one, value.Name, value.Text));

    /// <summary>Returns an entity with one setting changed. The name ignores case.</summary>
    /// <exception cref="QueueException">The setting is unknown or not supported, or the text does not fit it.</exception>
    public BusEntity Write(BusEntity entity, string name, string text)
    {
        if (!All.TryGetValue(name, out var setting) || !Orders[entity.Kind].Contains(setting.Name))
        {
            throw QueueException.Invalid($"The {entity.Description} cannot have the setting '{TextInput.Excerpt(name, 60)}'. "
                + $"It accepts {string.Join(", ", Orders[entity.Kind].Where(All.ContainsKey))}.");
        }

        try
        {
            // Clients send back what they have read, and the node's limit must not become the entity's own.
            return setting.Write(entity, text) switch
            {
                var changed when setting.Name != MaxMessageSize => changed,
                var changed when changed.MaxMessageKilobytes == DefaultKilobytes => changed with { MaxMessageKilobytes = null },
                var changed when changed.MaxMessageKilobytes <= MaxKilobytes => changed,
                _ => throw new FormatException($"the limit is {MaxKilobytes} (queues.max-message-size)"),
            };
        }
        catch (FormatException error)
        {
            throw QueueException.Invalid(
                $"Invalid {setting.Name} '{TextInput.Excerpt(text, 60)}' of the {entity.Description}: {error.Message}.");
        }
    }

    /// <summary>The maximum of .NET's TimeSpan stands for none. Other SDKs round it.</summary>
    private static Setting Duration(string name, Func<BusEntity, long?> read, Func<BusEntity, long?, BusEntity> write) => new(
        name, entity => XmlConvert.ToString(read(entity) is { } ms ? TimeSpan.FromMilliseconds(ms) : TimeSpan.MaxValue),
        (entity, text) => write(entity, ParseDuration(text) is { } span && span.Days < TimeSpan.MaxValue.Days
            ? (span.Ticks + TimeSpan.TicksPerMillisecond - 1) / TimeSpan.TicksPerMillisecond
            : null));

    private static Setting Number(string name, Func<BusEntity, long?> read, Func<BusEntity, int, BusEntity> write) => new(
        name, entity => read(entity)?.ToString(CultureInfo.InvariantCulture),
        (entity, text) => int.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            ? write(entity, number)
            : throw new FormatException("expected a whole number"));

    private static Setting Flag(string name, Func<BusEntity, bool> read, Func<BusEntity, bool, BusEntity> write) => new(
        name, entity => XmlConvert.ToString(read(entity)),
        (entity, text) => write(entity, bool.TryParse(text, out var isOn) ? isOn : throw new FormatException("expected true or false")));

    /// <summary>A setting about placement or storage, which changes nothing that a client can observe.</summary>
    private static Setting Hint(string name, bool byDefault) => Flag(
        name, entity => entity.Annotations[name] as bool? ?? byDefault,
        (entity, isOn) =>
            entity with { Annotations = isOn == byDefault ? entity.Annotations.Without(name) : entity.Annotations.With(name, isOn) });

    private static Setting Unsupported(string name) =>
        Flag(name, static _ => false, static (entity, isOn) => isOn ? throw new FormatException("only false is supported") : entity);

    /// <returns>Null if the duration exceeds the maximum of a TimeSpan.</returns>
    private static TimeSpan? ParseDuration(string text)
    {
        try
        {
            return text.TrimStart() is ['-', ..] ? throw new FormatException() : XmlConvert.ToTimeSpan(text);
        }
        catch (OverflowException)
        {
            return null;
        }
        catch (FormatException)
        {
            throw new FormatException("expected an ISO 8601 duration, such as PT30S, PT5M or P14D");
        }
    }

    private static BusStatus ParseStatus(string text) =>
        text.Trim().All(char.IsAsciiLetter) && Enum.TryParse<BusStatus>(text, ignoreCase: true, out var status)
            ? status
            : throw new FormatException($"expected one of {string.Join(", ", Enum.GetNames<BusStatus>())}");

    /// <summary>A cluster has many addresses and only one namespace, so the host of a URL has no meaning.</summary>
    private static string? ParseTarget(string text) => string.IsNullOrWhiteSpace(text) ? null
        : Security.EntityPath.OfAddress(text.Trim()) is { Length: > 0 } path ? path
        : throw new FormatException("expected the name or the URL of a queue or a topic");

    /// <param name="Write">Throws a <see cref="FormatException"/> with the reason.</param>
    private sealed record Setting(string Name, Func<BusEntity, string?> Read, Func<BusEntity, string, BusEntity> Write);
}
