using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Records;

namespace ActorBroker.Sql.Commands;

/// <summary>A batch for the command topic, which is appended only if the log ends at the offset.</summary>
internal sealed record SqlAppendRequest(Guid TopicId, int LeaderEpoch, long Offset, byte[] Batch);

/// <summary>Creates and writes the service's own topics, as the node.</summary>
internal sealed class SqlServiceTopics(ServiceContext context)
{
    public const string AppendPath = "/internal/append";

    private const int MaxCommandBytes = 8 << 20;
    private const int MetadataPollMs = 10;

    private string CommandTopic => context.Options.Sql.CommandTopic;

    public static byte[] Encode(byte[] command)
    {
        using var builder = new RecordBatchBuilder(new());
        builder.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), default, new ReadOnlySpan<byte>(command), []);
        return builder.BuildArray() is { Length: <= MaxCommandBytes } batch
            ? batch
            : throw new HttpProblem(413, "MESSAGE_TOO_LARGE", $"The statement's plan exceeds {MaxCommandBytes} bytes. Split the query.");
    }

    public StatePartition? Find(string topic) => context.Node.Gateway!.FindStatePartition(topic);

    /// <summary>Creates the command topic, or checks the existing one, which a client may have created automatically.</summary>
    public async Task PrepareCommandTopicAsync(CancellationToken cancellation)
    {
        Dictionary<string, string?> required = new() { ["cleanup.policy"] = "delete", ["retention.ms"] = "-1", ["retention.bytes"] = "-1" };
        if (Find(CommandTopic) is null)
        {
            Dictionary<string, string?> configs = new(required)
            {
                ["unclean.leader.election.enable"] = "false",
                ["flush.mode"] = "group-commit",
                ["max.message.bytes"] = $"{MaxCommandBytes}",
            };
            await CreateAsync(CommandTopic, configs, cancellation);
            return;
        }

        var topics = await context.Self.Admin.DescribeConfigsAsync([ConfigResource.Topic(CommandTopic)], cancellation: cancellation);
        var changes = topics[0].Entries.Where(entry => required.GetValueOrDefault(entry.Name, entry.Value) != entry.Value)
            .Select(entry => $"{entry.Name}={required[entry.Name]}").ToList();
        if (changes.Count > 0)
        {
            throw new HttpProblem(500, "STORE_FAILED", $"{CommandTopic} can lose statements. Set {string.Join(", ", changes)} on it.");
        }
    }

    /// <summary>Creates a topic with one partition unless it exists, and waits until this node knows it.</summary>
    public async Task CreateAsync(string topic, Dictionary<string, string?> configs, CancellationToken cancellation)
    {
        // The controller counts brokers that are down, so an outage does not lower the replication factor.
        for (var replicas = context.Options.Sql.ReplicationFactor; Find(topic) is null; replicas--)
        {
            configs["min.insync.replicas"] = replicas >= 3 ? "2" : "1";
            var request = new NewTopic(topic, 1, replicas) { Configs = configs };
            var created = (await context.Self.Admin.CreateTopicsAsync([request], cancellation: cancellation))[0];
            if (created.Error != ErrorCode.InvalidReplicationFactor || replicas == 1)
            {
                KafkaException.ThrowIf(created.Error == ErrorCode.TopicAlreadyExists ? ErrorCode.None : created.Error, created.Message);
                break;
            }
        }

        await WaitUntilKnownAsync(topic, cancellation);
    }

    public async Task WaitUntilKnownAsync(string topic, CancellationToken cancellation)
    {
        while (Find(topic) is null)
        {
            await Task.Delay(MetadataPollMs, cancellation);
        }
    }

    /// <summary>Makes one attempt on the command topic's leader. The caller learns the outcome by reading the topic.</summary>
    public async Task TryAppendAsync(Guid topicId, long offset, byte[] batch, CancellationToken cancellation)
    {
        if (Find(CommandTopic) is not { Leader: >= 0 } partition)
        {
            return;
        }

        var append = new SqlAppendRequest(topicId, partition.LeaderEpoch, offset, batch);
        var failure = partition.Leader == context.NodeId
            ? await AppendLocallyAsync(append).WaitAsync(cancellation)
            : await SqlPeers.TryCallAsync<string>(context, partition.Leader, AppendPath, append, cancellation);
        if (failure is not null)
        {
            throw new HttpProblem(500, "STORE_FAILED", $"Failed to write to {CommandTopic}: {failure}");
        }
    }

    /// <summary>Returns the reason why the log cannot store the batch, if any.</summary>
    public async Task<string?> AppendLocallyAsync(SqlAppendRequest append)
    {
        var (status, reason) = await context.Node.Gateway!.AppendAtAsync(append.TopicId, append.LeaderEpoch, append.Offset, append.Batch);
        return status == ConditionalAppendStatus.Failed ? reason : null;
    }
}
