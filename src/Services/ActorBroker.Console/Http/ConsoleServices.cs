using ActorBroker.Client;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;
using Microsoft.Extensions.Logging;

namespace ActorBroker.WebConsole.Http;

/// <summary>What endpoints have in common.</summary>
/// <param name="Sessions">Who has logged in.</param>
/// <param name="Stopping">Cancelled when the web server ends.</param>
internal sealed record ConsoleServices(ConsoleOptions Options, IConsoleNode Node, SessionTable Sessions, ILogger Logger, CancellationToken Stopping)
{
    /// <summary>Gets the context that provides the built-in schema registry, or null if there is none.</summary>
    public ServiceContext? RegistryHost { get; init; }

    /// <summary>Gets whether <c>console.masking</c> is set. <see cref="Options"/> always includes a built-in mask.</summary>
    public bool HasConfiguredMasks { get; init; }

    /// <summary>Gets the context inside a node; null for a <c>ConsoleServer</c>.</summary>
    public ServiceContext? Host { get; init; }

    /// <inheritdoc cref="ServiceContext.Inventory"/>
    public required Inventory Inventory { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>Gets single sign-on; null if it is disabled.</summary>
    public ISingleSignOn? Sso { get; init; }

    /// <summary>Gets the MQTT service; null for a <c>ConsoleServer</c>.</summary>
    public IConsoleMqtt? Mqtt { get; init; }

    public bool HasConnect { get; init; }

    public bool HasSql { get; init; }

    public bool HasQueues { get; init; }

    /// <summary>Returns whether a topic belongs to the broker or to a service, and not to a user.</summary>
    public bool IsInternal(TopicDescription topic) => topic.IsInternal || Inventory.IsInternal(topic.Name);
}
