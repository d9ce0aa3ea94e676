namespace ActorBroker.Model.Options;

/// <summary>Authorization (docs/operations/authorization.md).</summary>
public sealed record AuthorizerOptions
{
    /// <summary>Kafka: authorizer.class.name. Off: everybody may do everything.</summary>
    [NodeSettingPart("type", "off allows all operations. standard enforces ACLs by the rules of Kafka's StandardAuthorizer. The class name "
        + "org.apache.kafka.metadata.authorizer.StandardAuthorizer is also accepted.", Kafka = "authorizer.class.name", Default = "off")]
    public bool Enabled { get; init; }

    /// <summary>
    /// Principals that bypass ACLs, for example ["User:admin", "Group:operators"]. In a single string, separate them with semicolons, as in
    /// Kafka.
    /// </summary>
    [NodeSetting("super-users", Kafka = "super.users", Separator = ';')]
    public IReadOnlyList<string> SuperUsers { get; init; } = [];

    /// <summary>Whether all users can access a resource that has no ACLs.</summary>
    [NodeSetting("allow-everyone-if-no-acl-found", Kafka = "allow.everyone.if.no.acl.found")]
    public bool AllowEveryoneIfNoAclFound { get; init; }

    /// <summary>
    /// Whether clients without a login are denied queues, exchanges, MQTT's topics and changes to the cluster, such as its users, on every
    /// port. It overrides super users and ACLs, and needs no authorizer.
    /// </summary>
    [NodeSetting("restrict-anonymous")]
    public bool RestrictsAnonymous { get; init; }

    /// <summary>
    /// Whether stored objects, such as connectors and bindings, get permissions from the groups that their authors had. If false, their
    /// authors need ACLs of their own, and only the groups' deny ACLs apply.
    /// </summary>
    [NodeSetting("stored-groups")]
    public bool UsesStoredGroups { get; init; } = true;
}

/// <summary>
/// The audit log records changes (to topics, settings, ACLs, users, quotas and so on) and denied requests as JSON lines. It never blocks
/// requests: entries that cannot be written in time are dropped, and a later entry reports how many.
/// </summary>
public sealed record AuditOptions
{
    /// <summary>The audit topic, which is created if it does not exist; null for the default topic.</summary>
    [NodeSetting("topic")]
    public string? Topic { get; init; }

    /// <summary>
    /// Whether a cluster without an audit topic records to __audit, which keeps 90 days and at most 128 MiB. Clusters that 1.0.0 or
    /// earlier created have no default topic.
    /// </summary>
    [NodeSetting("default-topic")]
    public bool UsesDefaultTopic { get; init; } = true;

    /// <summary>The audit file; null for none. It can be renamed at any time, for example by logrotate.</summary>
    [NodeSetting("file", IsPath = true)]
    public string? File { get; init; }

    /// <summary>The size at which the audit file is rotated. It gets the suffix .1 and replaces the previous rotated file.</summary>
    [NodeSetting("file-max-bytes", Min = 1_024)]
    public long FileMaxBytes { get; init; } = 100 * 1024 * 1024;

    /// <summary>Maximum audit entries waiting to be written.</summary>
    [NodeSetting("queue-entries", Min = 1, Max = 10_000_000)]
    public int QueueEntries { get; init; } = 10_000;
}
