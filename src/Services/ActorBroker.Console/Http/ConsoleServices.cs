using ActorBroker.Model.Options;
using Microsoft.Extensions.Logging;

namespace ActorBroker.WebConsole.Http;

/// <summary>What endpoints have in common.</summary>
/// <param name="Sessions">Who has logged in.</param>
/// <param name="Stopping">Cancelled when the web server ends.</param>
internal sealed record ConsoleServices(ConsoleOptions Options, IConsoleNode Node, SessionTable Sessions, ILogger Logger, CancellationToken Stopping);
