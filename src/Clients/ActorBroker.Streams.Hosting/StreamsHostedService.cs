using Microsoft.Extensions.Hosting;

namespace ActorBroker.Streams;

/// <summary>Ties an application's lifetime to the host's.</summary>
internal sealed class StreamsHostedService(StreamsApplication application) : BackgroundService
{
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await application.StartAsync(cancellationToken).ConfigureAwait(false);
        await base.StartAsync(cancellationToken).ConfigureAwait(false);
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        // The host's timeout also applies if a processor never returns.
        await application.StopAsync(cancellationToken).WaitAsync(cancellationToken).ConfigureAwait(false);

        // The host only logs a background service's failure. Rethrowing it gives the process a non-zero exit code.
        await application.Completion.ConfigureAwait(false);
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => application.Completion;
}
