using System.Text.Json.Serialization;

namespace ActorBroker.Queues.Topology;

/// <summary>A user that RabbitMQ's API or a definitions file has created. Its password and its ACLs are in the metadata.</summary>
/// <param name="Tags">RabbitMQ's tags, separated by commas.</param>
internal sealed record RabbitUser(string Name, string Tags) : Definition
{
    public const string Administrator = "administrator";

    /// <summary>Gets whether the creation of amqp.default-user is incomplete, so that the next start continues it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPending { get; init; }

    public static string PrincipalOf(string name) => $"User:{name}";

    public string[] ListTags() => Tags.Split(',', StringSplitOptions.RemoveEmptyEntries);

    public bool HasAnyTag(params string[] tags) => Array.Exists(ListTags(), tags.Contains);

    public override string GetKey() => KeyOf("user", Name);
}

/// <summary>The patterns from which a user's ACLs in a virtual host were created. It grants nothing by itself.</summary>
internal sealed record RabbitPermission(string VirtualHost, string User, string Configure = "", string Write = "", string Read = "")
    : Definition
{
    public static RabbitPermission Full(string virtualHost, string user) => new(virtualHost, user, ".*", ".*", ".*");

    public override string GetKey() => KeyOf("permission", VirtualHost, User);
}
