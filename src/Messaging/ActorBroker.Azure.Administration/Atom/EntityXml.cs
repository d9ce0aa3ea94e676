using System.Xml.Linq;
using ActorBroker.Azure.Administration.Settings;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;
using static ActorBroker.Azure.Administration.Atom.AtomXml;

namespace ActorBroker.Azure.Administration.Atom;

/// <summary>Converts between entities and their QueueDescription, TopicDescription or SubscriptionDescription.</summary>
internal sealed class EntityXml(EntitySettings settings, KeyXml keys, AtomResponse response)
{
    private static readonly XNamespace Counts = "http://schemas.microsoft.com/netservices/2011/06/servicebus";

    /// <summary>Clients send these back with an update.</summary>
    private static readonly string[] ReadOnly =
    [
        "SizeInBytes", "MessageCount", "CreatedAt", "UpdatedAt", "AccessedAt", "CountDetails", "SubscriptionCount", "SqlFilterCount",
        "CorrelationFilterCount", "EntityAvailabilityStatus", "SkippedUpdate", "IsExpress",
    ];

    /// <summary>Returns the entity that a description specifies. What it omits has its default, unless it cannot be changed.</summary>
    /// <param name="current">The entity that is updated, whose rules stay; null for a new one.</param>
    /// <exception cref="QueueException">The description is invalid.</exception>
    public BusEntity Read(XElement description, ResourcePath path, BusEntity? current, long nowMs)
    {
        var kind = (description.Name.LocalName, path.Kind) switch
        {
            ("QueueDescription", ResourceKind.Entity) => BusKind.Queue,
            ("TopicDescription", ResourceKind.Entity) => BusKind.Topic,
            ("SubscriptionDescription", ResourceKind.Subscription) => BusKind.Subscription,
            var (name, _) => throw QueueException.Invalid($"A {name} cannot be stored at '{path.Entity}'. Expected "
                + (path.Kind == ResourceKind.Entity ? "a QueueDescription or a TopicDescription." : "a SubscriptionDescription.")),
        };
        var entity = new BusEntity(kind, path.Entity)
        {
            RequiresSession = current?.RequiresSession ?? false,
            DetectsDuplicates = current?.DetectsDuplicates ?? false,
            Keys = keys.Read(description.Child(KeyXml.ElementName), current, nowMs),
            Rules = current?.Rules ?? (kind == BusKind.Subscription ? [BusRule.Default with { CreatedMs = nowMs }] : []),
        };
        foreach (var element in description.Children())
        {
            entity = element.Name.LocalName switch
            {
                KeyXml.ElementName => element.HasElements && kind == BusKind.Subscription
                    ? throw QueueException.Invalid("A subscription cannot have AuthorizationRules. Set them on its topic.")
                    : entity,
                "DefaultRuleDescription" when kind == BusKind.Subscription => current is null
                    ? entity with { Rules = [RuleXml.Read(element, element.Child("Name")?.Value ?? BusRule.Default.Name, nowMs)] }
                    : entity,
                var name => ReadOnly.Contains(name) ? entity : settings.Write(entity, name, element.Value),
            };
        }

        return entity;
    }

    /// <summary>Returns an entry with all elements. The same response serves the SDKs' settings and their runtime properties.</summary>
    /// <param name="subscriptions">A topic's subscriptions.</param>
    public XElement Write(BusEntity entity, BusCounts counts, IReadOnlyList<BusEntity> subscriptions)
    {
        var values = settings.Read(entity);
        var description = Description($"{entity.Kind}Description", EntitySettings.ElementsOf(entity.Kind).Select(name => name switch
        {
            EntitySettings.ForwardTo or EntitySettings.ForwardDeadLettersTo =>
                values.TryGetValue(name, out var target) ? new XElement(Bus + name, response.AddressOf(target)) : null,
            KeyXml.ElementName => keys.Write(entity),
            "SizeInBytes" => new(Bus + name, counts.Bytes),
            "MessageCount" => new(Bus + name, counts.Messages),
            "CountDetails" => Details(counts),
            "CreatedAt" => new(Bus + name, TimeOf(entity.CreatedMs)),
            "UpdatedAt" => new(Bus + name, TimeOf(entity.UpdatedMs)),
            "AccessedAt" => new(Bus + name, TimeOf(counts.AccessedMs)),
            "EntityAvailabilityStatus" => new(Bus + name, "Available"),
            "SubscriptionCount" => new(Bus + name, subscriptions.Count),
            "SqlFilterCount" => new(Bus + name, subscriptions.Sum(static one => one.Rules.Count(static rule => rule.Sql is not null))),
            "CorrelationFilterCount" => new(Bus + name, subscriptions.Sum(static one => one.Rules.Count(static rule => rule.Sql is null))),
            _ => values.TryGetValue(name, out var text) ? new(Bus + name, text) : null,
        }));
        var title = entity.Kind == BusKind.Subscription ? entity.Path.Split('/')[^1] : entity.Path;
        return response.Entry(entity.Path, title, entity.CreatedMs, entity.UpdatedMs, description);
    }

    /// <summary>The JavaScript SDK requires exactly one attribute, which declares the prefix.</summary>
    private static XElement Details(BusCounts counts) => new(
        Bus + "CountDetails", new XAttribute(XNamespace.Xmlns + "d2p1", Counts),
        new XElement(Counts + "ActiveMessageCount", counts.Active + counts.Deferred),
        new XElement(Counts + "DeadLetterMessageCount", counts.DeadLetters),
        new XElement(Counts + "ScheduledMessageCount", counts.Scheduled),
        new XElement(Counts + "TransferMessageCount", counts.Transfers),
        new XElement(Counts + "TransferDeadLetterMessageCount", counts.TransferDeadLetters));
}
