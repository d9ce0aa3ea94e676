using ActorBroker.Client;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Sessions;

/// <summary>Settings for clients that act as a user of the console.</summary>
internal static class UserClients
{
    /// <summary>How long one operation may take with all its tries, in milliseconds: somebody waits for it.</summary>
    private const int ApiTimeoutMs = 15_000;

    public static ClientOptions Client(this ConsoleUser user) => new()
    {
        BootstrapServers = user.BootstrapServers,
        Security = user.Security,
        Connect = user.Connect,
        ClientId = user.ClientId,
        ApiTimeoutMs = ApiTimeoutMs,
        BootstrapTimeoutMs = ApiTimeoutMs,
        RequestTimeoutMs = ApiTimeoutMs,
    };

    /// <summary>Returns the settings of a consumer that has no group.</summary>
    public static ConsumerOptions Consumer(this ConsoleUser user) => new()
    {
        BootstrapServers = user.BootstrapServers,
        Security = user.Security,
        Connect = user.Connect,
        ClientId = user.ClientId,
        EnableAutoCommit = false,
        AllowAutoCreateTopics = false,
    };

    /// <summary>For records of any size that the cluster takes.</summary>
    /// <param name="transactionalId">Null for a producer without transactions.</param>
    /// <param name="isBulk">Enables batching and idempotence, so that retries neither reorder nor duplicate records.</param>
    public static ProducerOptions Producer(this ConsoleUser user, string? transactionalId = null, bool isBulk = false) => new()
    {
        TransactionalId = transactionalId,
        BootstrapServers = user.BootstrapServers,
        Security = user.Security,
        Connect = user.Connect,
        ClientId = user.ClientId,
        ApiTimeoutMs = ApiTimeoutMs,
        BootstrapTimeoutMs = ApiTimeoutMs,
        RequestTimeoutMs = ApiTimeoutMs,
        DeliveryTimeoutMs = ApiTimeoutMs,
        MaxBlockMs = ApiTimeoutMs,
        MaxRequestBytes = 64 * 1024 * 1024,
        BufferMemoryBytes = 64 * 1024 * 1024,
        EnableIdempotence = isBulk || transactionalId is not null, // Partitions would remember a producer for each record.
        LingerMs = isBulk ? 5 : 0,
        AllowAutoCreateTopics = false,
    };
}
