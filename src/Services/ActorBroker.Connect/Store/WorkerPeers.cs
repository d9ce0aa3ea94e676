using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Connect.State;
using ActorBroker.Model;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Connect.Store;

/// <summary>Calls between the Connect services of a cluster's nodes.</summary>
internal static class WorkerPeers
{
    public const string ServiceName = "connect";
    public const string ClientId = "actorbroker-connect";
    public const string AppendPath = "/internal/append";
    public const int TimeoutMs = 5000;

    /// <returns>Null if the node is unavailable.</returns>
    public static async Task<JsonNode?> CallAsync(
        ServiceContext context, int node, string path, JsonNode body, CancellationToken cancellation, string service = ServiceName,
        int timeoutMs = TimeoutMs)
    {
        using var timeout = context.Time.Timeout(timeoutMs, cancellation);
        try
        {
            var call = new ServiceCall(context.Self, "POST", path, Encoding.UTF8.GetBytes(ConfigRecord.Format(body)));
            var (status, reply) = await context.Services.CallAsync(service, node, call, timeout.Token).ConfigureAwait(false);
            return status == 200 ? JsonNode.Parse(reply) : null;
        }
        catch (Exception error) when (error is ServiceException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    public static async Task<string?> AppendAsync(
        ServiceContext context, int node, ConditionalBatch batch, CancellationToken cancellation, string service = ServiceName)
    {
        var append = new JsonObject
        {
            ["topic_id"] = batch.TopicId,
            ["epoch"] = batch.LeaderEpoch,
            ["offset"] = batch.Offset,
            ["batch"] = Convert.ToBase64String(batch.Batch),
        };
        return (string?)(await CallAsync(context, node, AppendPath, append, cancellation, service).ConfigureAwait(false))?["failure"];
    }

    public static async Task<JsonNode> ServeAppendAsync<TState>(StateTopic<TState> topic, JsonNode append)
        where TState : class, ITopicState<TState>
    {
        var batch = new ConditionalBatch(
            (Guid)append["topic_id"]!, (int)append["epoch"]!, (long)append["offset"]!, Convert.FromBase64String((string)append["batch"]!));
        return new JsonObject { ["failure"] = await topic.ServeAppendAsync(batch).ConfigureAwait(false) };
    }
}
