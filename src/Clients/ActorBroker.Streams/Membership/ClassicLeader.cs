using ActorBroker.Client;
using ActorBroker.Coordination.StreamsGroups;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Streams;

/// <summary>
/// The duties of a classic group's leader: it assigns the tasks, and creates and watches the topics. Topics are created in the
/// background, because a leader that delays its assignment or its heartbeats is removed from the group.
/// </summary>
internal sealed class ClassicLeader(StreamsInstance instance, StreamsTopology topology) : IDisposable
{
    private const string CleanupPolicy = "cleanup.policy";

    private readonly CancellationTokenSource disposed = new();
    private ClusterSnapshot assignedWith = ClusterSnapshot.Empty;
    private ConfiguredTopology setup = new();
    private Task maintenance = Task.CompletedTask;
    private string lastFailure = "";
    private bool hasInspectedTopics;

    /// <summary>Gets whether the cached metadata calls for another assignment.</summary>
    public bool HaveTopicsChanged
    {
        get
        {
            var current = instance.Topics.Cluster.Snapshot;
            return topology.RequiredTopics.Any(topic => CountIn(current, topic) != CountIn(assignedWith, topic))
                && (setup.IsReady || Configure(current).Problem?.Code != setup.Problem?.Code);
        }
    }

    public async Task<List<SyncGroupRequest.SyncGroupRequestAssignment>> AssignAsync(
        JoinGroupResponse joined, CancellationToken cancellation)
    {
        // If the refresh fails or is slow, the cached metadata serves until HaveTopicsChanged finds a difference.
        Task refresh = instance.Topics.Cluster.RefreshAsync(cancellation);
        await refresh.WaitAsync(TimeSpan.FromMilliseconds(instance.Settings.Common.SessionTimeoutMs / 4), cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        setup = Configure(assignedWith = instance.Topics.Cluster.Snapshot);
        var members = ReadSubscriptions(joined);
        var parts = instance.Topology.Subtopologies.ToDictionary(static part => part.Id);
        return
        [
            .. from member in new ClassicRebalance(members, topology, setup, instance.Options).Assign(joined.GenerationId)
               let inputs = member.Value.Granted.Active
                   .SelectMany(task => instance.Topics.InputsOf(parts[task.Subtopology], task.Partition))
               select new SyncGroupRequest.SyncGroupRequestAssignment
               {
                   MemberId = member.Key,
                   Assignment = ClassicMetadata.Write(member.Value, inputs),
               },
        ];
    }

    /// <summary>Starts to create the missing internal topics, or to inspect them once they exist.</summary>
    public void MaintainTopics()
    {
        if (!maintenance.IsCompleted)
        {
            return;
        }

        maintenance.Block();
        if (!setup.IsReady)
        {
            instance.Topics.Cluster.RequestRefresh();
            maintenance = RunAsync("create internal topics", CreateAsync);
        }
        else if (!hasInspectedTopics)
        {
            hasInspectedTopics = true;
            maintenance = RunAsync("check the settings of the internal topics", InspectAsync);
        }
    }

    public void Dispose()
    {
        disposed.Cancel();
        maintenance.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        disposed.Dispose();
    }

    private static int? CountIn(ClusterSnapshot snapshot, string topic) =>
        snapshot.Topics.GetValueOrDefault(topic)?.Partitions.Count is > 0 and var count ? count : null;

    /// <summary>Omits members with unreadable metadata. The coordinator sends them an empty assignment.</summary>
    private Dictionary<string, ClassicSubscription> ReadSubscriptions(JoinGroupResponse joined)
    {
        var members = new Dictionary<string, ClassicSubscription>();
        foreach (var member in joined.Members)
        {
            try
            {
                members[member.MemberId] = ClassicMetadata.ReadSubscription(member.Metadata);
            }
            catch (KafkaException error)
            {
                StreamsTrace.OperationFailed(instance.Log, $"assign tasks to member {member.MemberId}", error.Message);
            }
        }

        return members;
    }

    private ConfiguredTopology Configure(ClusterSnapshot snapshot)
    {
        if (topology.RequiredTopics.Select(snapshot.FatalErrorOf).OfType<KafkaException>().FirstOrDefault() is { } error)
        {
            throw error;
        }

        var configured = TopologySetup.Of(topology, topic => CountIn(snapshot, topic));
        return configured.Fault is { } fault
            ? throw new StreamsException($"Group {instance.Options.ApplicationId} cannot run: {fault}")
            : configured;
    }

    private async Task RunAsync(string operation, Func<CancellationToken, Task> run)
    {
        try
        {
            await run(disposed.Token).ConfigureAwait(false);
        }
        catch (KafkaException error)
        {
            if (error.Message != lastFailure)
            {
                StreamsTrace.OperationFailed(instance.Log, operation, lastFailure = error.Message);
            }

            await Task.Delay(instance.Settings.Common.RetryBackoffMaxMs, disposed.Token).ConfigureAwait(false);
        }
    }

    private async Task CreateAsync(CancellationToken cancellation)
    {
        var missing = Configure(instance.Topics.Cluster.Snapshot).MissingTopics.ToDictionary(static topic => topic.Name);
        if (missing.Count == 0)
        {
            return;
        }

        var requests = missing.Values.Select(static topic => new NewTopic(topic.Name, topic.Partitions, topic.ReplicationFactor)
        {
            Configs = topic.Configs.ToDictionary(static config => config.Key, static config => (string?)config.Value),
        });
        var results = await instance.Topics.Admin.CreateTopicsAsync(requests, false, cancellation).ConfigureAwait(false);
        instance.Topics.Cluster.RequestRefresh();
        foreach (var result in results.Where(static result => result.Succeeded))
        {
            StreamGroupTrace.TopicCreated(instance.Log, result.Item.Name, missing[result.Item.Name].Partitions);
        }

        foreach (var result in results.Where(static result => result.Error != ErrorCode.TopicAlreadyExists))
        {
            KafkaException.ThrowIf(result.Error, $"{result.Item.Name}: {result.Message ?? result.Error.Message()}");
        }
    }

    /// <summary>Warns of existing topics whose settings endanger their data. Other differences are the operator's choice.</summary>
    private async Task InspectAsync(CancellationToken cancellation)
    {
        var topics = topology.Subtopologies.SelectMany(static part => part.ChangelogTopics.Concat(part.RepartitionSources))
            .DistinctBy(static topic => topic.Name).ToDictionary(static topic => topic.Name);
        foreach (var topic in topics.Values)
        {
            var (actual, expected) = (assignedWith.Topics[topic.Name].Partitions[0].Replicas.Count, topic.ReplicationFactor);
            if (actual < expected)
            {
                StreamGroupTrace.TopicMisconfigured(instance.Log, topic.Name, "replication.factor", $"{actual}", $"{expected}");
            }
        }

        var resources = topics.Keys.Select(ConfigResource.Topic);
        foreach (var found in await instance.Topics.Admin.DescribeConfigsAsync(resources, [CleanupPolicy], false, cancellation)
            .ConfigureAwait(false))
        {
            var expected = topics[found.Resource.Name].Configs.FirstOrDefault(static config => config.Key == CleanupPolicy).Value;
            var actual = found.Entries.FirstOrDefault(static entry => entry.Name == CleanupPolicy)?.Value;
            if (expected is not null && actual is not null && Policies(actual).Except(Policies(expected)).Any())
            {
                StreamGroupTrace.TopicMisconfigured(instance.Log, found.Resource.Name, CleanupPolicy, actual, expected);
            }
        }

        static string[] Policies(string list) => list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
    }
}
