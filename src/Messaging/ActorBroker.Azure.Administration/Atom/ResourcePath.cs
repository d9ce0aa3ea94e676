using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Administration.Atom;

internal enum ResourceKind
{
    Namespace,
    Queues,
    Topics,

    /// <summary>A queue or a topic. They share their paths.</summary>
    Entity,
    Subscriptions,
    Subscription,
    Rules,
    Rule,
}

/// <summary>What a request's path refers to.</summary>
/// <param name="Entity">The path of the entity that is, or that has, the resource.</param>
internal sealed record ResourcePath(ResourceKind Kind, string Entity = "", string Rule = "")
{
    /// <param name="path">The decoded path, without a slash at either end. Its fixed segments ignore case.</param>
    /// <exception cref="QueueException">The path does not refer to anything.</exception>
    public static ResourcePath Parse(string path)
    {
        var (segments, lower) = (path.Split('/'), path.ToLowerInvariant().Split('/'));
        var infix = Array.IndexOf(lower, "subscriptions", 1);
        var topic = infix < 0 ? "" : string.Join('/', segments[..infix]);
        return (lower, infix < 0 ? null : lower[(infix + 1)..]) switch
        {
            (["$namespaceinfo"], _) => new(ResourceKind.Namespace),
            (["$resources", "queues"], _) => new(ResourceKind.Queues),
            (["$resources", "topics"], _) => new(ResourceKind.Topics),
            ([not ("" or "$resources"), ..], null) => new(ResourceKind.Entity, path),
            (_, []) => new(ResourceKind.Subscriptions, topic),
            (_, [_]) => new(ResourceKind.Subscription, Subscription()),
            (_, [_, "rules"]) => new(ResourceKind.Rules, Subscription()),
            (_, [_, "rules", _]) => new(ResourceKind.Rule, Subscription(), segments[^1]),
            _ => throw QueueException.Invalid($"The path '/{path}' is not part of the Service Bus administration API that is supported."),
        };

        string Subscription() => $"{topic}{BusEntity.SubscriptionInfix}{segments[infix + 1]}";
    }
}
