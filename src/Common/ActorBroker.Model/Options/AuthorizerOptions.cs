namespace ActorBroker.Model.Options;

/// <summary>Who may do what.</summary>
public sealed record AuthorizerOptions
{
    /// <summary>Kafka: authorizer.class.name. Off: everybody may do everything.</summary>
    public bool Enabled { get; init; }

    /// <summary>Kafka: super.users. Principals, as <c>User:admin</c>, that no ACL restricts.</summary>
    public IReadOnlyList<string> SuperUsers { get; init; } = [];

    /// <summary>Kafka: allow.everyone.if.no.acl.found. Whether everybody may use a resource that no ACL is about.</summary>
    public bool AllowEveryoneIfNoAclFound { get; init; }
}

/// <summary>Where changes by clients, and what was refused to them, are written down.</summary>
public sealed record AuditOptions
{
    /// <summary>A topic, made when it is missing; null for none.</summary>
    public string? Topic { get; init; }

    /// <summary>A file; null for none.</summary>
    public string? File { get; init; }

    /// <summary>A file of this many bytes is renamed, over the one before, and a new one begins.</summary>
    public long FileMaxBytes { get; init; } = 100 * 1024 * 1024;

    /// <summary>Lines that may wait to be written; further ones are counted and dropped.</summary>
    public int QueueEntries { get; init; } = 10_000;
}
