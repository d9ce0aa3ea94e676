using System.Runtime.CompilerServices;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Sessions;

namespace ActorBroker.WebConsole.Cluster;

/// <summary>The picture that each user has of the cluster: ACLs may let them see different topics. It goes with the user.</summary>
internal static class ClusterWatches
{
    private static readonly ConditionalWeakTable<ConsoleUser, ClusterWatch> Watches = [];

    /// <summary>What the user who asks sees.</summary>
    public static ClusterWatch Watch(this ConsoleRequest request) =>
        Watches.GetValue(request.User, user => new ClusterWatch(user.Admin, request.Services.Time));
}
