using ActorBroker.Diagnosis;
using ActorBroker.Model.Options;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Messages.Masking;

namespace ActorBroker.WebConsole.Cluster;

/// <summary>Serves the rankings of <c>actorbroker top</c>. The brokers apply the user's permissions.</summary>
internal static class UsageEndpoints
{
    public static void Map(RouteTable routes) => routes.Get(
        "/top?limit", "Ranks producers, consumers, topics and hot keys by their traffic, and topics by their size on disk.",
        static () => ClusterJson.Default.ClusterUsage, ReadAsync);

    private static Task<ClusterUsage> ReadAsync(ConsoleRequest request) =>
        new UsageReader(request.User.Admin, request.QueryNumber("limit", 10, 1, 1_000))
        {
            MaskKey = (topic, key) => new RecordMask(request.Services.Options.Masking, topic).Hide(key, MaskedPart.Key) ?? key,
        }.ReadAsync(request.Cancellation);
}
