using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Connect.State;
using ActorBroker.Http;
using ActorBroker.Model.Services;
using ActorBroker.Records;

namespace ActorBroker.Connect.Store;

/// <summary>Appends a batch to the config topic only if the log still ends at the position that the writer has read.</summary>
internal static class ConfigAppender
{
    public const string ServiceName = "connect";
    public const string Path = "/internal/append";
    public const int MaxBatchBytes = 8 << 20;

    private const string WriteHeader = "actorbroker.write";
    private const string PrincipalHeader = "actorbroker.principal";
    private const string AddressHeader = "actorbroker.address";

    public static byte[] Encode(IEnumerable<ConfigRecord> records, string writeId)
    {
        using var builder = new RecordBatchBuilder(new());
        foreach (var record in records)
        {
            RecordHeader[] owner = record.Owner is (var principal, var address)
                ? [new(PrincipalHeader, Bytes(principal)), new(AddressHeader, Bytes(address))]
                : [];
            builder.Append(
                DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), OptionalBytes.From(Bytes(record.Key)),
                OptionalBytes.From(Bytes(record.Value)), [new(WriteHeader, Bytes(writeId)), .. owner]);
        }

        return builder.BuildArray() is { Length: <= MaxBatchBytes } batch
            ? batch
            : throw new HttpProblem(413, "MESSAGE_TOO_LARGE", $"The settings of all tasks exceed {MaxBatchBytes} bytes. Lower tasks.max.");

        static ReadOnlyMemory<byte>? Bytes(string? text) => text is null ? default(ReadOnlyMemory<byte>?) : Encoding.UTF8.GetBytes(text);
    }

    public static (ConfigRecord Record, string? WriteId) Decode(ConsumeResult record)
    {
        var writeId = Header(WriteHeader);
        var owner = Header(PrincipalHeader) is { } principal ? new ConnectorOwner(principal, Header(AddressHeader) ?? "") : null;
        return (new(record.KeyText ?? "", record.ValueText) { Owner = owner, IsForeign = writeId is null }, writeId);

        string? Header(string name) =>
            record.Headers.FirstOrDefault(header => header.Key == name).Value is { } value ? Encoding.UTF8.GetString(value.Span) : null;
    }

    /// <summary>Makes one attempt on the topic's leader. The caller learns the outcome by reading the topic.</summary>
    /// <exception cref="HttpProblem">The log cannot store the batch.</exception>
    public static async Task TryAppendAsync(ServiceContext context, Guid topicId, long offset, byte[] batch, CancellationToken cancellation)
    {
        var topic = context.Options.Connect.ConfigTopic;
        if (context.Node.Gateway!.FindStatePartition(topic) is not { Leader: >= 0 } partition)
        {
            return;
        }

        var append = new JsonObject
        {
            ["topic_id"] = topicId, ["epoch"] = partition.LeaderEpoch, ["offset"] = offset, ["batch"] = Convert.ToBase64String(batch),
        };
        var reply = partition.Leader == context.NodeId
            ? await AppendLocallyAsync(context, append).WaitAsync(cancellation).ConfigureAwait(false)
            : await CallAsync(context, partition.Leader, Path, append, cancellation).ConfigureAwait(false);
        if ((string?)reply?["failure"] is { } failure)
        {
            throw new HttpProblem(500, "STORE_FAILED", $"Failed to write to {topic}: {failure}");
        }
    }

    public static async Task<JsonNode> AppendLocallyAsync(ServiceContext context, JsonNode append)
    {
        var (status, reason) = await context.Node.Gateway!.AppendAtAsync(
            (Guid)append["topic_id"]!, (int)append["epoch"]!, (long)append["offset"]!, Convert.FromBase64String((string)append["batch"]!))
            .ConfigureAwait(false);
        return new JsonObject { ["failure"] = status == ConditionalAppendStatus.Failed ? reason : null };
    }

    /// <summary>Calls an internal route on another node.</summary>
    /// <returns>Null if the node is unavailable.</returns>
    public static async Task<JsonNode?> CallAsync(
        ServiceContext context, int node, string path, JsonNode body, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(WorkerTopics.RequestTimeoutMs);
        try
        {
            var call = new ServiceCall(context.Self, "POST", path, Encoding.UTF8.GetBytes(ConfigRecord.Format(body)));
            var (status, reply) = await context.Services.CallAsync(ServiceName, node, call, timeout.Token).ConfigureAwait(false);
            return status == 200 ? JsonNode.Parse(reply) : null;
        }
        catch (Exception error) when (error is HttpProblem or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return null;
        }
    }
}
