using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;

namespace ActorBroker.Cli.Declarations;

/// <summary>The contents of a declaration file. A list is null if the file does not have its key.</summary>
internal sealed record DeclaredCluster(
    List<DeclaredTopic>? Topics, List<DeclaredUser>? Users, List<DeclaredAcl>? Acls, List<DeclaredSubject>? Schemas,
    List<DeclaredConnector>? Connectors, List<DeclaredQuota>? Quotas)
{
    /// <summary>The kinds that every release reads. An export has the key of another kind only if there are such objects.</summary>
    public static readonly string[] BasicKinds = ["topics", "users", "acls", "schemas", "connectors"];

    public static readonly string[] Kinds =
    [
        "topics", "users", "acls", "quotas", "schemas", "connectors", .. RoutingKind.All.Select(static kind => kind.Key), "serviceBus",
        "eventGrid", "mqttRules", "sql",
    ];

    /// <summary>Gets the lists of RabbitMQ's objects that the file has.</summary>
    public Dictionary<RoutingKind, List<RoutingEntry>> Routing { get; init; } = [];

    public List<DeclaredEntity>? Entities { get; init; }

    public List<DeclaredEntity>? EventGrid { get; init; }

    public List<MqttRule>? MqttRules { get; init; }

    public List<DeclaredStatement>? Statements { get; init; }
}

internal sealed record DeclaredTopic(int Line, string Name, int? Partitions, int? ReplicationFactor, Dictionary<string, string> Config);

/// <param name="IsInitial">Whether the password is used only for credentials that do not exist yet.</param>
internal sealed record DeclaredUser(
    int Line, string Name, DeclaredSecret? Password, bool IsInitial, List<ScramMechanism>? Mechanisms, int? Iterations)
{
    public static readonly Dictionary<string, ScramMechanism> MechanismNames = new()
    {
        ["SCRAM-SHA-256"] = ScramMechanism.Sha256,
        ["SCRAM-SHA-512"] = ScramMechanism.Sha512,
    };

    public static string NameOf(ScramMechanism mechanism) => MechanismNames.First(known => known.Value == mechanism).Key;
}

internal sealed record DeclaredAcl(int Line, AclBinding Binding)
{
    public static readonly Dictionary<string, AclResourceType> ResourceKeys = new()
    {
        ["topic"] = AclResourceType.Topic,
        ["group"] = AclResourceType.Group,
        ["transactionalId"] = AclResourceType.TransactionalId,
        ["delegationToken"] = AclResourceType.DelegationToken,
        ["user"] = AclResourceType.User,
        ["cluster"] = AclResourceType.Cluster,
    };

    /// <summary>Gets whether the host is <c>*</c>, an address or a range. Older ACLs can have other hosts, which never match.</summary>
    public bool HasValidHost { get; init; }

    public static string KeyOf(AclResourceType type) => ResourceKeys.First(known => known.Value == type).Key;
}

/// <param name="Name">A subject, a context's prefix such as <c>:.sales:</c>, or an empty string for the default context.</param>
/// <param name="IsHistory">Whether the file lists the versions under <c>versions</c>.</param>
internal sealed record DeclaredSubject(int Line, string Name, string? Compatibility, List<DeclaredSchema> Versions, bool IsHistory)
{
    public string Title => Name == "" ? "default context" : SchemaDto.ContextOf(Name) == Name ? $"context {Name[1..^1]}" : Name;
}

/// <param name="Label">The number by which references in the file name this version. The registry may assign another.</param>
/// <param name="Schema">The schema. A reference without a version has the version -1.</param>
internal sealed record DeclaredSchema(int Line, int? Label, SchemaDto Schema);

/// <param name="State">running, paused or stopped; null leaves the state unchanged.</param>
internal sealed record DeclaredConnector(
    int Line, string Name, Dictionary<string, string> Config, Dictionary<string, DeclaredSecret> Secrets,
    Dictionary<string, DeclaredSecret> InitialSecrets, string? State);
