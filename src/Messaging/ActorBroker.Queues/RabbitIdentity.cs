namespace ActorBroker.Queues;

/// <summary>How a node presents itself to RabbitMQ's clients and tools.</summary>
internal static class RabbitIdentity
{
    /// <summary>The release of RabbitMQ whose behaviour the server has. Clients choose features by it.</summary>
    public const string Version = "4.2.5";

    public static string NodeName(int node) => $"actorbroker@{node}";
}
