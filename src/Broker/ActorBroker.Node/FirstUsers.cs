using ActorBroker.Metadata;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Sasl;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Node;

/// <summary>The users of the settings with whom a new cluster begins, since somebody has to be able to log in and make the others.</summary>
internal static class FirstUsers
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Waits until the controller has them; does nothing for a cluster that has had a broker.</summary>
    /// <exception cref="IOException">The controller refuses them.</exception>
    public static async Task CreateAsync(BrokerOptions options, MetadataParts metadata, ILogger logger, CancellationToken stop)
    {
        var image = metadata.Cluster.Image;
        if (!image.Brokers.IsEmpty || !image.Credentials.IsEmpty)
        {
            return;
        }

        // By hand, one user has one password for all mechanisms.
        var command = new CreateFirstUsers([.. options.FirstUsers.SelectMany(static user => Enum.GetValues<ScramMechanism>()
            .Select(mechanism => new ScramChange(user.Key, mechanism, ScramKeys.CredentialOf(mechanism, user.Value.Value))))]);
        var timeout = TimeSpan.FromMilliseconds(options.Cluster.ControllerTimeoutMs);
        while (true)
        {
            switch (await AskAsync(metadata.Controller, command, timeout, stop).ConfigureAwait(false))
            {
                case { Verdict.IsOk: true }:
                    NodeTrace.FirstUsersCreated(logger, string.Join(", ", options.FirstUsers.Keys));
                    return;
                case { Verdict.Error: not (MetadataError.NotController or MetadataError.DiskFull) } refusal:
                    throw new IOException($"failed to create the users in first-users: {refusal.Verdict.Message}");
            }

            await Task.Delay(Pause, stop).ConfigureAwait(false);
        }
    }

    /// <returns>Null when nobody answered in time.</returns>
    private static async Task<VerdictReply?> AskAsync(IActorRef controller, CreateFirstUsers command, TimeSpan timeout, CancellationToken stop)
    {
        try
        {
            return await controller.Ask<VerdictReply>(command, timeout, stop).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }
}
