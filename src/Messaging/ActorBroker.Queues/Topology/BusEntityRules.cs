using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Topology;

/// <summary>Checks the settings of Service Bus entities, and the operations that they permit.</summary>
internal static class BusEntityRules
{
    public const int MaxRules = 2000;
    public const int MaxSessionIdLength = 128;
    public const int MaxGridNameLength = 100;

    private const int MaxPathLength = 260;
    private const int MaxNameLength = 50;

    /// <exception cref="QueueException">The path or a setting is invalid.</exception>
    public static void Validate(BusEntity entity, TopologyState state)
    {
        var problem = FindPathProblem(entity) ?? entity switch
        {
            { LockDurationMs: < 1000 or > 300_000 } => "LockDuration must be between one second and five minutes",
            { MaxDeliveryCount: < 1 } => "MaxDeliveryCount must be at least 1",
            { TtlMs: < 1 } => "DefaultMessageTimeToLive must be at least one millisecond",
            { DuplicateWindowMs: < 20_000 or > 7 * 86_400_000 } =>
                "DuplicateDetectionHistoryTimeWindow must be between 20 seconds and 7 days",
            { IdleTimeoutMs: < 1000 } => "AutoDeleteOnIdle must be at least one second",
            { MaxSizeMegabytes: < 1 or > 1 << 30 } => "MaxSizeInMegabytes must be between 1 and 1,073,741,824",
            { MaxMessageKilobytes: < 1 or > 1 << 20 } => "MaxMessageSizeInKilobytes must be between 1 and 1,048,576",
            { RequiresSession: true, ForwardTo: not null } => "an entity that requires sessions cannot forward its messages",
            { Rules.Count: > MaxRules } => $"a subscription can have at most {MaxRules} rules",
            { TopicPath: { } path } when state.FindEntity(path)?.Bus is { } topic && (topic.Grid is null) != (entity.Grid is null) =>
                $"the {topic.Description} belongs to {(topic.Grid is null ? "Service Bus" : "Event Grid")}",
            _ => null,
        };
        var current = state.FindEntity(entity.Path)?.Bus;
        problem ??= FindTargetProblem(entity, entity.ForwardTo, current?.ForwardTo, state)
            ?? FindTargetProblem(entity, entity.ForwardDeadLettersTo, current?.ForwardDeadLettersTo, state);
        if (problem is not null)
        {
            throw QueueException.Invalid($"Invalid {entity.Description}: {problem}.");
        }
    }

    /// <summary>Returns the maximum size of a message's body.</summary>
    public static int MaxMessageBytes(QueueDefinition queue, QueueServiceOptions options) =>
        (int)Math.Min(queue.Bus?.MaxMessageKilobytes * 1024 ?? long.MaxValue, options.MaxMessageBytes);

    /// <summary>Returns why an entity accepts no messages from clients; null if it does.</summary>
    public static QueueException? FindSendError(BusEntity entity) => entity.Kind == BusKind.Subscription
        ? new(QueueError.NotAllowed, $"Messages cannot be sent to the {entity.Description}. Send them to its topic.")
        : FindTransferError(entity);

    /// <summary>Returns why an entity accepts no messages from other entities; null if it does.</summary>
    public static QueueException? FindTransferError(BusEntity entity) =>
        entity.Status is BusStatus.Disabled or BusStatus.SendDisabled ? Disabled(entity) : null;

    /// <summary>Returns why an entity does not accept a client's message; null if it does.</summary>
    public static QueueException? FindMessageError(QueueDefinition queue, QueueMessage message, QueueServiceOptions options) =>
        MaxMessageBytes(queue, options) is var limit && message.Body.Length > limit
            ? new(QueueError.TooLarge, $"The message has {message.Body.Length} bytes, but '{queue.Name.Name}' accepts at most {limit}.")
        : queue.Bus is { RequiresSession: true } entity && message.Properties.GroupId is null
            ? new(QueueError.NotAllowed, $"The message has no SessionId, which the {entity.Description} requires.")
        : queue.Kind.HasBusOperations && message.Properties.GroupId?.Length > MaxSessionIdLength
            ? QueueException.Invalid($"A SessionId can have at most {MaxSessionIdLength} characters.")
        : null;

    /// <summary>Returns why a part of an entity has no receivers of a kind; null if it has.</summary>
    public static QueueException? FindReceiveError(BusEntity entity, Subqueue part, bool isSession)
    {
        var problem = (part, entity) switch
        {
            (not Subqueue.TransferDeadLetters, { Kind: BusKind.Topic }) => "receive from one of its subscriptions",
            (Subqueue.Main, { ForwardTo: { } target }) => $"it forwards its messages to '{target}'",
            (Subqueue.DeadLetters, { ForwardDeadLettersTo: { } target }) => $"it forwards its dead letters to '{target}'",
            (Subqueue.Main, { RequiresSession: true }) => isSession ? null : "it requires a session receiver",
            _ => isSession ? "it does not have sessions, so use a receiver without one" : null,
        };
        return entity.Status is BusStatus.Disabled or BusStatus.ReceiveDisabled ? Disabled(entity)
            : problem is null ? null
            : new(QueueError.NotAllowed, $"Cannot receive from the {entity.Description}: {problem}.");
    }

    /// <summary>Returns what is wrong with the name of a subscription or a rule, or null.</summary>
    public static string? FindNameProblem(string name) =>
        name.Length is 0 or > MaxNameLength || name.AsSpan().ContainsAny("/\\@?#*") || name.Any(char.IsControl)
            ? $"the name must have 1 to {MaxNameLength} characters, and none of / \\ @ ? # *"
            : null;

    private static QueueException Disabled(BusEntity entity) =>
        new(QueueError.Disabled, $"The messaging entity '{entity.Path}' is currently disabled: its status is {entity.Status}.");

    private static bool IsGridName(string name) => name.Length <= MaxGridNameLength && SharedAccessKey.IsName(name) && name.Trim('.') != "";

    private static string? FindPathProblem(BusEntity entity)
    {
        if (entity.Grid is not null)
        {
            var (topicName, subscription) = GridSettings.NamesOf(entity);
            return IsGridName(topicName) && (entity.Kind == BusKind.Topic ? subscription is null : IsGridName(subscription!))
                ? null
                : $"a name must have 1 to {MaxGridNameLength} ASCII letters, digits, hyphens, underscores or periods";
        }

        if (entity.Kind == BusKind.Subscription)
        {
            return FindNameProblem(entity.TopicPath is { } topic ? entity.Path[(topic.Length + BusEntity.SubscriptionInfix.Length)..] : "");
        }

        var (path, segments) = (entity.Path, entity.Path.Split('/'));
        return path.Length > MaxPathLength || path.AsSpan().ContainsAny("\\@?#*") || path.Any(char.IsControl)
            ? $"the name can have at most {MaxPathLength} characters, and none of \\ @ ? # *"
            : segments.Any(static segment => segment is "" or "." or ".." or ['$', ..])
                ? "the parts between slashes must not be empty, be only periods, or start with $"
            : path.Contains(BusEntity.SubscriptionInfix, StringComparison.OrdinalIgnoreCase)
                ? $"the name must not contain {BusEntity.SubscriptionInfix}"
            : null;
    }

    /// <summary>A target that was deleted must not prevent other changes.</summary>
    private static string? FindTargetProblem(BusEntity entity, string? target, string? current, TopologyState state) =>
        target is null || target == current ? null
        : BusEntity.NameOf(target) == BusEntity.NameOf(entity.Path) ? "it cannot forward to itself"
        : state.FindEntity(target) switch
        {
            null => throw QueueException.NoEntity(target),
            { Bus.Kind: BusKind.Subscription } or { Topic: null } or { Bus.Grid: not null } =>
                $"it cannot forward to '{target}', only to a durable queue or a topic",
            _ => null,
        };
}
