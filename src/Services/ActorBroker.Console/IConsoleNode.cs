using ActorBroker.Client;
using ActorBroker.Model.Figures;

namespace ActorBroker.WebConsole;

/// <summary>What only the node knows that serves the console. Any thread.</summary>
public interface IConsoleNode
{
    int NodeId { get; }

    /// <summary>Empty until the node has opened its data.</summary>
    string ClusterId { get; }

    string Version { get; }

    /// <summary>How the console reaches the cluster as a client; null until the node serves clients.</summary>
    ConsoleAccess? Access { get; }

    /// <summary>Whether the node serves clients, and what it does, for people.</summary>
    (bool IsReady, string Text) Health { get; }

    /// <summary>The topic to which changes and refusals are written; null for none.</summary>
    string? AuditTopic { get; }

    /// <summary>All brokers that are registered, and controllers without that role; empty until the node serves clients.</summary>
    IReadOnlyList<KnownNode> Nodes { get; }

    /// <summary>Asks the nodes of the cluster. Those that do not answer in time are left out.</summary>
    /// <param name="node">Only this one; null for all.</param>
    Task<IReadOnlyList<NodeAnswer>> AskNodesAsync(NodeQuestion question, int? node = null);

    /// <summary>Whether somebody may describe something, by the same rules as requests of clients. For what clients cannot ask for.</summary>
    /// <param name="principal">Null for who has not logged in.</param>
    /// <param name="type">Topic, group or cluster.</param>
    bool MayDescribe(string? principal, AclResourceType type, string name = "");

    /// <summary>Makes a delegation token for somebody who has shown a certificate.</summary>
    /// <returns>Its id and its password; null where there are no tokens.</returns>
    Task<(string Id, string Password)?> MakeTokenAsync(string principal, long lifetimeMs);

    /// <summary>Whether somebody may do something, and by which rule.</summary>
    /// <returns>What is wrong with the question instead, where something is.</returns>
    (RightAnswer? Answer, string? Problem) Explain(string principal, string? host, string operation, string resourceType, string? resourceName);

    /// <summary>What the coordinator of a group knows of it; null when it cannot be asked from here.</summary>
    /// <param name="coordinator">Its node id.</param>
    Task<GroupStory?> TellGroupAsync(string group, int coordinator, CancellationToken cancellation);
}

/// <summary>The listener through which the console works.</summary>
/// <param name="BootstrapServers">This node's address, as clients reach it.</param>
/// <param name="Mechanisms">How users may log in there; empty where nobody does.</param>
public sealed record ConsoleAccess(string BootstrapServers, IReadOnlyList<string> Mechanisms)
{
    /// <summary>Null for a listener in plain text.</summary>
    public ClientTls? Tls { get; init; }

    /// <summary>Whether delegation tokens log in there.</summary>
    public bool TakesDelegationTokens { get; init; }

    /// <summary>The claim of a token that names its user.</summary>
    public string SubClaim { get; init; } = "sub";
}

/// <summary>A node as the cluster's metadata have it.</summary>
/// <param name="IsAlive">It is registered, and not fenced.</param>
/// <param name="Roles"><c>broker</c>, <c>controller</c>.</param>
/// <param name="Listeners">Names and addresses.</param>
/// <param name="Epoch">Of its registration; -1 for a node that is no broker.</param>
public sealed record KnownNode(int Id, bool IsAlive, IReadOnlyList<string> Roles, string? Rack, IReadOnlyList<NodeListener> Listeners, long Epoch);

/// <summary>Where clients reach a node.</summary>
public sealed record NodeListener(string Name, string Address);

/// <summary>Whether somebody may do something.</summary>
/// <param name="Reason">In words.</param>
/// <param name="Rule">The ACL that decided; null when none did.</param>
/// <param name="Command">What would allow it; null when it is allowed.</param>
public sealed record RightAnswer(bool IsAllowed, string Reason, AclRow? Rule, string? Command);

/// <summary>A rule, with Kafka's names: <c>TOPIC</c>, <c>LITERAL</c>, <c>READ</c>, <c>ALLOW</c>.</summary>
public sealed record AclRow(string ResourceType, string ResourceName, string PatternType, string Principal, string Host, string Operation, string Permission)
{
    /// <summary>A value's name as Kafka writes it: <c>TRANSACTIONAL_ID</c>.</summary>
    public static string NameOf(Enum value) => string.Concat(value.ToString().Select(static (letter, index) => char.IsUpper(letter) && index > 0 ? $"_{letter}" : char.ToUpperInvariant(letter).ToString()));
}
