using ActorBroker.Model.Services;

namespace ActorBroker.Server;

public sealed partial class Broker
{
    /// <summary>Gets or sets the administration of the remote store; null without a store.</summary>
    internal IRemoteStoreAdmin? RemoteStore { get; set; }

    internal IEnumerable<string> RemoteStoreProblems => RemoteStore?.Problems
        ?? (Cluster.Image.RemoteSegmentCount > 0 ? ["The cluster has remote segments, but tiering.store is not set."] : []);
}
