using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using Akka.Actor;

namespace ActorBroker.Controllers;

/// <summary>Requests the version of another node's image.</summary>
internal static class ImageVersionQuery
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>Gets the query. Every release declines the offer of an empty snapshot by reporting the version that it has.</summary>
    public static SnapshotOffered Message { get; } = new(ControllerEpoch.None, JournalPosition.Beginning, Size: 0);

    /// <summary>Returns null if the node does not respond within a second.</summary>
    /// <param name="node">The address of the node's actor system; null if it is unknown.</param>
    public static async Task<long?> AskAsync(ActorSystem system, Address? node)
    {
        try
        {
            if (node is not null)
            {
                var subscriber = system.ActorSelection(node + MetadataSubscriberActor.Path);
                return (await subscriber.Ask<SubscribeMetadata>(Message, Timeout).ConfigureAwait(false)).Version;
            }
        }
        catch (AskTimeoutException)
        {
            return null;
        }
        catch (Exception e) when (e is InvalidOperationException or OperationCanceledException or ArgumentException)
        {
            // The actor system is stopping.
        }

        // Callers retry immediately.
        await Task.Delay(Timeout).ConfigureAwait(false);
        return null;
    }
}
