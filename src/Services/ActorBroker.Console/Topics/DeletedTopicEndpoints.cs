using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Model;
using ActorBroker.WebConsole.Cluster;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Topics;

/// <summary>A deleted topic that can return. Times are milliseconds since 1970.</summary>
/// <param name="OfflinePartitions">The partitions of which no complete copy is online.</param>
internal sealed record DeletedTopicRow(
    string Name, string Id, int Partitions, long DeletedAtMs, long ExpiresAtMs, IReadOnlyList<int> OfflinePartitions);

/// <param name="Name">The name under which the topic returns; null for its earlier name.</param>
/// <param name="AllowOffline">Whether it returns even if some partitions are offline.</param>
internal sealed record UndeleteBody(string? Name = null, bool AllowOffline = false);

internal sealed record DeletionProtectionBody(bool Enabled);

/// <summary>Lists, undeletes and purges deleted topics, and protects topics against deletion.</summary>
internal static class DeletedTopicEndpoints
{
    public static void Map(RouteTable routes)
    {
        routes.Get("/deleted-topics", "Lists the deleted topics that can be undeleted, oldest deletion first.",
            static () => DeletionJson.Default.IReadOnlyListDeletedTopicRow, ListAsync);
        routes.Change("POST", "/deleted-topics/{id}/undelete", "Brings back a deleted topic with its records and its groups' positions.",
            static () => DeletionJson.Default.UndeleteBody, static () => TopicJson.Default.Done, UndeleteAsync);
        routes.Change("DELETE", "/deleted-topics/{id}", "Destroys a deleted topic, so that it cannot be undeleted.",
            static () => TopicJson.Default.Done, PurgeAsync);
        routes.Change("PUT", "/topics/{topic}/deletion-protection", "Protects a topic and its queue against deletion, or lifts that.",
            static () => DeletionJson.Default.DeletionProtectionBody, static () =>
                DeletionJson.Default.DeletionProtectionBody, ProtectAsync);
    }

    private static async Task<IReadOnlyList<DeletedTopicRow>> ListAsync(ConsoleRequest request) =>
    [
        .. (await request.User.Admin.Deletions.ListAsync(request.Cancellation).ConfigureAwait(false)).Select(static topic =>
            new DeletedTopicRow(
                topic.Name, $"{new TopicId(topic.TopicId)}", topic.Partitions, topic.DeletedAt.ToUnixTimeMilliseconds(),
                topic.ExpiresAt.ToUnixTimeMilliseconds(), topic.OfflinePartitions)),
    ];

    private static async Task<Client.DeletedTopicDescription> FindAsync(ConsoleRequest request)
    {
        var id = request.Route("id");
        var found = (await request.User.Admin.Deletions.ListAsync(request.Cancellation).ConfigureAwait(false))
            .FirstOrDefault(topic => $"{new TopicId(topic.TopicId)}" == id);
        ProblemException.ThrowIf(found is null ? Protocol.ErrorCode.UnknownTopicId : Protocol.ErrorCode.None, $"deleted topic '{id}'");
        return found!;
    }

    private static async Task<Done> UndeleteAsync(ConsoleRequest request, UndeleteBody body)
    {
        var topic = await FindAsync(request).ConfigureAwait(false);
        await request.User.Admin.Deletions.UndeleteAsync(topic.Name, body.Name, topic.TopicId, body.AllowOffline, request.Cancellation)
            .ConfigureAwait(false);
        request.Watch().Changed(body.Name ?? topic.Name);
        return new Done(body.Name ?? topic.Name);
    }

    private static async Task<Done> PurgeAsync(ConsoleRequest request)
    {
        var topic = await FindAsync(request).ConfigureAwait(false);
        await request.User.Admin.Deletions.PurgeAsync(topic.Name, topic.TopicId, request.Cancellation).ConfigureAwait(false);
        return new Done(topic.Name);
    }

    private static async Task<DeletionProtectionBody> ProtectAsync(ConsoleRequest request, DeletionProtectionBody body)
    {
        await request.User.Admin.Deletions.SetProtectionAsync(request.Route("topic"), body.Enabled, request.Cancellation)
            .ConfigureAwait(false);
        return body;
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(IReadOnlyList<DeletedTopicRow>))]
[JsonSerializable(typeof(UndeleteBody))]
[JsonSerializable(typeof(DeletionProtectionBody))]
internal sealed partial class DeletionJson : JsonSerializerContext;
