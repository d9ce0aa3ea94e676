using System.Collections.Frozen;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;
using ActorBroker.Server.Network;

namespace ActorBroker.Server;

/// <summary>Keeps tools that copy a cluster away from the topics and groups of its services. See docs/internals/services.md.</summary>
/// <remarks>Clients choose their own names, so these rules prevent accidents. ACLs decide who is trusted.</remarks>
internal sealed class ServiceState
{
    /// <summary>The start of the client id with which a Java source connector, such as MirrorMaker, writes.</summary>
    private const string SourceTaskPrefix = "connector-producer-";

    private const string MirrorConnector = "MirrorSourceConnector";

    /// <summary>The end of the client id with which MirrorMaker commits the offsets that it has translated.</summary>
    private const string MirrorAdminSuffix = "|checkpoint-target-admin";

    private const string LinkClientId = "actorbroker-mirroring";

    private readonly BrokerOptions options;
    private readonly Inventory inventory;
    private readonly FrozenSet<string> names;
    private readonly string[] prefixes;

    public ServiceState(BrokerOptions options)
    {
        this.options = options;
        inventory = Inventory.Of(options);

        // Kafka's users copy and edit the registry's topic like any other.
        var topics = inventory.Objects.Where(static service => service.Name != Inventory.Registry)
            .SelectMany(static service => service.Resources).Where(static resource => resource.IsState)
            .ToLookup(static resource => resource.Match, static resource => resource.Name);
        names = topics[InventoryMatch.Literal].ToFrozenSet(StringComparer.Ordinal);
        prefixes = [.. topics[InventoryMatch.Prefix]];
    }

    /// <summary>Gets the function that returns whether the default audit topic is in use.</summary>
    public Func<bool> HasDefaultAudit { get; init; } = static () => false;

    /// <summary>Returns whether a client sees a topic as internal.</summary>
    /// <remarks>The links and backups of every release skip internal topics, and must copy the services' state.</remarks>
    public bool IsInternalTo(ConnectionInfo client, string topic) =>
        TopicName.IsInternal(topic) || IsDefaultAudit(topic) || (!client.IsOwnClient && Holds(topic));

    /// <summary>Returns why a client must not append to a topic; null if it may.</summary>
    public string? FindWriteRejection(RequestContext context, ClusterImage image, string topic)
    {
        if (IsDefaultAudit(topic))
        {
            return $"Cannot append to internal topic {topic}, which stores the audit log.";
        }

        if (context.Connection.IsNode || !Holds(topic) || MayWrite(context, topic)
            || image.FindTopic(topic) is not { } found || image.IsUnprotected(found.Id))
        {
            return null;
        }

        return $"Cannot append to internal topic {topic}, which stores the state of a service. To write to it anyway, first run: "
            + $"actorbroker configs --alter --topic {topic} --add-config {TopicOwner.ProtectionSetting}=false";
    }

    /// <summary>Returns whether a commit would replace a service's position with that of another cluster's service.</summary>
    public bool IsMirroredCommit(RequestContext context, string group) =>
        context.ClientId?.EndsWith(MirrorAdminSuffix, StringComparison.Ordinal) == true
        && inventory.Objects.SelectMany(static service => service.Resources)
            .Any(resource => resource is { Use: InventoryUse.Owns, Type: InventoryResourceType.Group } && resource.Covers(group));

    /// <summary>Returns whether MirrorMaker or a cluster link copies the offsets of another cluster.</summary>
    public static bool CopiesOffsets(RequestContext context) =>
        context.ClientId?.EndsWith(MirrorAdminSuffix, StringComparison.Ordinal) == true
        || context is { Connection.IsOfService: true, ClientId: LinkClientId };

    private bool IsDefaultAudit(string topic) => topic == Inventory.DefaultAuditTopic && HasDefaultAudit();

    private bool Holds(string topic)
    {
        foreach (var prefix in prefixes)
        {
            if (topic.StartsWith(prefix, StringComparison.Ordinal))
            {
                return true;
            }
        }

        return names.Contains(topic);
    }

    private bool MayWrite(RequestContext context, string topic)
    {
        var (client, connect) = (context.Connection, options.Connect);
        if (topic == connect.ConfigTopic || topic == connect.StatusTopic || topic == connect.OffsetTopic)
        {
            // Java workers take these topics over, and people edit them. A source task has reason to write only its own offsets.
            var id = context.ClientId ?? "";
            return client.IsOwnClient || !id.StartsWith(SourceTaskPrefix, StringComparison.Ordinal)
                || (topic == connect.OffsetTopic && !id.Contains(MirrorConnector, StringComparison.Ordinal));
        }

        // A restore writes any state from outside. Of the services, only a query writes its state as a user.
        return client.IsOwnClient
            && (!client.IsOfService || topic.StartsWith(Inventory.QueryPrefixOf(options.Sql), StringComparison.Ordinal));
    }
}
