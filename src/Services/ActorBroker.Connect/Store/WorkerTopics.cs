using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;

namespace ActorBroker.Connect.Store;

/// <summary>Creates and checks the worker's three topics.</summary>
internal sealed class WorkerTopics(ServiceContext context)
{
    public const string ClientId = "actorbroker-connect";
    public const int RequestTimeoutMs = 5000;

    private const string Policy = "cleanup.policy";
    private const int MetadataPollMs = 10;

    public StatePartition? Find(string topic) => context.Node.Gateway!.FindStatePartition(topic);

    /// <summary>Creates the missing topics, and waits until this node knows them.</summary>
    public async Task<(StatePartition Configs, StatePartition Statuses)> CreateAsync(CancellationToken cancellation)
    {
        // The config topic comes last, because it activates the other nodes.
        var options = context.Options.Connect;
        await CreateAsync(options.OffsetTopic, options.OffsetPartitions, cancellation).ConfigureAwait(false);
        var statuses = await CreateAsync(options.StatusTopic, options.StatusPartitions, cancellation).ConfigureAwait(false);
        return (await CreateAsync(options.ConfigTopic, 1, cancellation).ConfigureAwait(false), statuses);
    }

    /// <summary>Returns why the topics are unsafe to use, or null. A client may have created one automatically.</summary>
    public async Task<string?> FindProblemAsync(CancellationToken cancellation)
    {
        var options = context.Options.Connect;
        if (Find(options.ConfigTopic) is { PartitionCount: > 1 })
        {
            return $"{options.ConfigTopic} has more than one partition; set connect.config-topic to a topic with one partition";
        }

        string[] names = [options.ConfigTopic, options.OffsetTopic, options.StatusTopic];
        var topics = await context.Self.Admin.DescribeConfigsAsync(names.Select(ConfigResource.Topic), cancellation: cancellation)
            .ConfigureAwait(false);
        return topics.FirstOrDefault(static topic => topic.Entries.Any(static entry => entry is { Name: Policy, Value: not "compact" }))
            is { } expiring
                ? $"retention can delete records from {expiring.Resource.Name}; set {Policy}=compact on it"
                : null;
    }

    private async Task<StatePartition> CreateAsync(string topic, int partitions, CancellationToken cancellation)
    {
        // The controller counts brokers that are down, so an outage does not lower the replication factor.
        for (var replicas = context.Options.Connect.ReplicationFactor; Find(topic) is null; replicas--)
        {
            var configs = new Dictionary<string, string?>
            {
                [Policy] = "compact",
                ["min.insync.replicas"] = replicas >= 3 ? "2" : "1",
                ["unclean.leader.election.enable"] = "false",
            };
            if (topic == context.Options.Connect.ConfigTopic)
            {
                configs["flush.mode"] = "group-commit";
                configs["max.message.bytes"] = $"{ConfigAppender.MaxBatchBytes}";
            }

            var created = (await context.Self.Admin
                .CreateTopicsAsync([new NewTopic(topic, partitions, replicas) { Configs = configs }], cancellation: cancellation)
                .ConfigureAwait(false))[0];
            if (created.Error != ErrorCode.InvalidReplicationFactor || replicas == 1)
            {
                KafkaException.ThrowIf(created.Error == ErrorCode.TopicAlreadyExists ? ErrorCode.None : created.Error, created.Message);
                break;
            }
        }

        StatePartition? known;
        while ((known = Find(topic)) is null)
        {
            await Task.Delay(MetadataPollMs, cancellation).ConfigureAwait(false);
        }

        return known;
    }
}
