using ActorBroker.Client;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Cluster;

/// <summary>The overview, once and as it changes.</summary>
internal static class OverviewEndpoints
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    public static void Map(RouteTable routes)
    {
        routes.Get("/overview", "Returns the cluster's health and recommended actions.", static () => ClusterJson.Default.Overview,
            static request => request.Overview().GetAsync());
        routes.Events("/events", "Streams server-sent events: overview on every change, and rates about every two seconds.", SendAsync,
            static () => ClusterJson.Default.Rates);
    }

    private static async Task SendAsync(ConsoleRequest request, EventStream stream)
    {
        var reader = request.Overview();
        Overview? before = null;
        Traffic? told = null;
        using var timer = new PeriodicTimer(Interval, request.Services.Time);
        do
        {
            if (await TryReadAsync(reader).ConfigureAwait(false) is { } overview && !ReferenceEquals(overview, before))
            {
                await stream.SendAsync("overview", overview, ClusterJson.Default.Overview).ConfigureAwait(false);
                before = overview;
            }

            if (await request.Figures().TrafficAsync().ConfigureAwait(false) is var traffic && !ReferenceEquals(traffic, told))
            {
                await stream.SendAsync("rates", RatesOf(request, traffic), ClusterJson.Default.Rates).ConfigureAwait(false);
                told = traffic;
            }
        }
        while (await timer.WaitForNextTickAsync(stream.Ended).ConfigureAwait(false));
    }

    /// <returns>Null while the cluster does not answer: a stream goes on when it does again.</returns>
    private static async Task<Overview?> TryReadAsync(OverviewReader reader)
    {
        try
        {
            return await reader.GetAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Of what the user may see.</summary>
    private static Rates RatesOf(ConsoleRequest request, Traffic traffic)
    {
        var topics = traffic.Topics.Values.Where(topic => request.MayDescribe(AclResourceType.Topic, topic.Topic)).ToArray();
        return new Rates(
            traffic.AtMs, topics.Sum(static topic => topic.BytesIn), topics.Sum(static topic => topic.BytesOut), topics.Sum(static topic => topic.RecordsIn),
            traffic.Groups.Values.Where(group => request.MayDescribe(AclResourceType.Group, group.Group)).ToDictionary(static group =>
                group.Group, static group => group.Lag));
    }
}
