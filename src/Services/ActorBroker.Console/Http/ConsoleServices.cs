using ActorBroker.Http;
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

    public required TimeProvider Time { get; init; }

    public bool HasConnect { get; init; }

    public bool HasSql { get; init; }
}
