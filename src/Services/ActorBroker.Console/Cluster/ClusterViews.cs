using System.Runtime.CompilerServices;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Cluster;

/// <summary>What requests of one console or one user share of what is known of the cluster. It goes with them.</summary>
internal static class ClusterViews
{
    private static readonly ConditionalWeakTable<ConsoleServices, ClusterFigures> AllFigures = [];
    private static readonly ConditionalWeakTable<ConsoleUser, OverviewReader> Overviews = [];

    /// <summary>What happens in the cluster now, without asking for offsets. It has everything: whoever shows it leaves out what the user may not see.</summary>
    public static ClusterFigures Figures(this ConsoleRequest request) =>
        AllFigures.GetValue(request.Services, static services => new ClusterFigures(services.Node, services.Time));

    /// <summary>The overview as the user who asks may see it.</summary>
    public static OverviewReader Overview(this ConsoleRequest request) =>
        Overviews.GetValue(request.User, user => new OverviewReader(user, request.Services));
}
