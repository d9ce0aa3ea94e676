using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Protocol;
using ActorBroker.Replicas.Hosting;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Server.Configs;
using Akka.Actor;

namespace ActorBroker.Server;

/// <summary>What came of a question to the controller: its reply, or why there is none.</summary>
/// <param name="Error">None when there is a reply.</param>
/// <param name="Message">What was wrong, for people.</param>
public readonly record struct ControllerAnswer<TReply>(TReply? Reply, ErrorCode Error, string? Message)
    where TReply : ControllerReply;

/// <summary>Asking the controller, and waiting until this node has what it decided.</summary>
public sealed partial class Broker
{
    /// <summary>Between a controller that has ended and the question to the next one.</summary>
    private static readonly TimeSpan ControllerPause = TimeSpan.FromMilliseconds(50);

    private readonly Lock creatingGate = new();
    private readonly Dictionary<string, Task<string[]>> creating = [];
    private readonly ConcurrentDictionary<string, string> refusals = new();
    private string? lastCollision;

    /// <summary>Hears why a topic of coordinators cannot be made, once until the reason changes.</summary>
    public Action<string>? OnTopicRefused { get; init; }

    /// <summary>
    /// Asks the controller, wherever it is; it answers when the change is durable, and this returns when it is applied here too. A node that is not the controller any more is not the
    /// last word while there is time: its successor is asked. The error is NOT_CONTROLLER when no controller responds to
    /// this node, and REQUEST_TIMED_OUT when the timeout expires first.
    /// </summary>
    /// <param name="timeoutMs">What the client said; 0 and less for no word on it.</param>
    public async Task<ControllerAnswer<TReply>> AskController<TReply>(ControllerCommand command, int timeoutMs = 0)
        where TReply : ControllerReply
    {
        if ((PartitionMemory?.Admit(command) ?? AclMemory?.Admit(command)) is { } shortage)
        {
            return new(null, ErrorCode.PolicyViolation, shortage);
        }

        var wait = Bounded(timeoutMs);
        try
        {
            var answer = await AskUntilDecided(command, wait).ConfigureAwait(false);
            // Past the deadline the change is true all the same, and this node shows it soon.
            await WhenPublished(image => image.Version >= answer.Version, wait).ConfigureAwait(false);
            return answer switch
            {
                TReply reply => new(reply, ErrorCode.None, null),
                VerdictReply refused => new(null, refused.Verdict.ToErrorCode(), refused.Verdict.Message),
                var other => new(null, ErrorCode.UnknownServerError,
                    $"The controller responded to a {command.GetType().Name} with an unexpected {other.GetType().Name}."),
            };
        }
        catch (ControllerUnreachableException e)
        {
            // Kafka's admin client retries UnregisterBroker only on REQUEST_TIMED_OUT.
            var isUnregistration = command is UnregisterBroker or SetControllerRegistration;
            return new(null, isUnregistration ? ErrorCode.RequestTimedOut : ErrorCode.NotController, e.Message);
        }
        catch (AskTimeoutException)
        {
            return new(null, ErrorCode.RequestTimedOut,
                $"The controller did not respond within {wait.TotalMilliseconds:F0} ms. Try again.");
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // It decided nothing, and its node's log says why.
            return new(null, ErrorCode.UnknownServerError, $"The controller failed: {e.Message}");
        }
    }

    /// <summary>The same for a command that is answered with a verdict alone: what the client is told.</summary>
    public async Task<(ErrorCode Error, string? Message)> AskVerdict(ControllerCommand command)
    {
        var answer = await AskController<VerdictReply>(command).ConfigureAwait(false);
        return answer.Reply is { } reply ? (reply.Verdict.ToErrorCode(), reply.Verdict.Message) : (answer.Error, answer.Message);
    }

    /// <summary>What is wrong with the cluster id that a client named, which it need not; null when nothing is.</summary>
    public string? ProblemOfCluster(string? clusterId) => clusterId is null || clusterId == cluster.ClusterId ? null : $"This is cluster {cluster.ClusterId}, not {clusterId}.";

    /// <summary>Waits until this node knows what the controller has decided up to now.</summary>
    public Task CatchUp() =>
        AskController<VerdictReply>(new SweepTokens(clocks.ExpiryNowMs)); // which it does anyway, and which changes nothing else

    /// <summary>Waits for an image. Returns false when the timeout expires, or when no controller is left to send it.</summary>
    private async Task<bool> WhenPublished(Func<ClusterImage, bool> condition, TimeSpan wait)
    {
        var start = time.GetTimestamp();
        while (!await cluster.WhenAsync(condition, ControllerPause, time).ConfigureAwait(false))
        {
            if (cluster.IsControllerUnreachable || time.GetElapsedTime(start) >= wait)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>A change that the controller before had begun may be made twice that way, so commands that create something carry its id.</summary>
    private async Task<ControllerReply> AskUntilDecided(ControllerCommand command, TimeSpan wait)
    {
        var start = time.GetTimestamp();
        while (true)
        {
            // A late wake-up may have left no time, which is no time to wait without end.
            var left = wait - time.GetElapsedTime(start);
            var answer = await controller.Ask<ControllerReply>(command, left > ControllerPause ? left : ControllerPause).ConfigureAwait(false);
            if (answer is not VerdictReply { Verdict.Error: MetadataError.NotController } || time.GetElapsedTime(start) + ControllerPause >= wait)
            {
                return answer;
            }

            await Task.Delay(ControllerPause, time).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Waits until this node has applied a change that the controller confirmed, and its replicas of the topics serve or have failed. After
    /// <paramref name="timeoutMs"/> it is left at that: the change is made, and clients try again where they find a partition not yet there.
    /// </summary>
    /// <param name="isApplied">Whether an image has the change.</param>
    public async Task WhenApplied(Func<ClusterImage, bool> isApplied, IEnumerable<string> topics, int timeoutMs = 0)
    {
        var names = topics.ToHashSet();
        var wait = Bounded(timeoutMs);
        if (!await WhenPublished(isApplied, wait).ConfigureAwait(false) || names.Count == 0)
        {
            return;
        }

        try
        {
            await replicas.Ask(new ReplicaManagerActor.WhenServing(names), wait).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
        }
    }

    /// <summary>Waits until every partition that this broker leads since it is unfenced has heard of it, so that who asks first is not turned away.</summary>
    /// <param name="epoch">Of the broker's registration.</param>
    public async Task WhenLeading(BrokerEpoch epoch)
    {
        // The controller's word that it is unfenced may be here before the image that says so, and whom it leads. The registration before was unfenced too, if the node was killed.
        await cluster.WhenAsync(image => image.Brokers.GetValueOrDefault(NodeId) is { Fenced: false } self && self.Epoch == epoch, Bounded(0), time).ConfigureAwait(false);
        var led = cluster.Image.Topics.Values.SelectMany(topic => topic.Partitions.Where(partition => partition.Leader == NodeId)
            .Select(partition => (topic.Name, partition.Index, partition.LeaderEpoch))).ToList();
        await WhenApplied(_ => true, led.Select(partition => partition.Name)).ConfigureAwait(false);
        // What the replica manager told the replicas before is on its way to their mailboxes: who answers on the same way has seen it.
        var heard =
            from one in led
            let partition = partitions.Find(one.Name, one.Index)
            where partition is not null && !(partition.IsServing && partition.LeaderEpoch >= one.LeaderEpoch)
            select partition.WhenHeardAsync(Bounded(0));
        try
        {
            await Task.WhenAll(heard).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            // A replica that is busy for so long answers its clients that they should try again.
        }
    }

    /// <summary>
    /// Creates the topics that are missing, with the broker's defaults or, for internal topics, with theirs. Several requests for one topic at a
    /// time ask the controller once. What could not be created is missing afterwards.
    /// </summary>
    /// <param name="client">Whose quota they count for; null for nobody's.</param>
    public Task EnsureTopics(IEnumerable<string> names, MutatingClient? client = null) => EnsureTopics(names, NewTopic, client);

    /// <summary>Creates the missing topics for a client, and returns the names that collide with other topics.</summary>
    internal async Task<HashSet<string>> CreateOnDemand(IEnumerable<string> names, MutatingClient? client) =>
        [.. (await EnsureTopics(names, NewTopic, client).ConfigureAwait(false)).SelectMany(static rejected => rejected)];

    /// <summary>Creates a topic for what share groups give up (KIP-1191), if it is missing.</summary>
    public Task EnsureDeadLetterTopic(string name) => EnsureTopics([name], static name => NewTopic(name, -1, -1, new Dictionary<string, string>
    {
        [TopicConfigNames.DeadLetterQueueGroupEnable] = "true",
        [TopicConfigNames.MessageTimestampType] = "CreateTime",
    }));

    /// <summary>Creates the audit topic if it is missing. Like the offsets topic, it has to survive the loss of a broker.</summary>
    internal Task EnsureAuditTopic(string name) => EnsureTopics([name], name =>
    {
        var effective = ReplicationDefaults.Apply(Options, cluster.Image);
        var wanted = Math.Max(effective.Topics.DefaultReplicationFactor, effective.Groups.OffsetsTopicReplicationFactor);
        var replicas = (short)Math.Clamp(cluster.Image.Brokers.Count, 1, wanted);
        return name != Model.Inventories.Inventory.DefaultAuditTopic
            ? NewTopic(name, -1, replicas, new Dictionary<string, string>())
            : NewTopic(name, 1, replicas, new Dictionary<string, string>
            {
                // Retention removes whole segments, so the size stays below 128 MiB.
                [TopicConfigNames.CleanupPolicy] = "delete",
                [TopicConfigNames.RetentionMs] = $"{90 * TimeSpan.MillisecondsPerDay}",
                [TopicConfigNames.RetentionBytes] = $"{112 << 20}",
                [TopicConfigNames.SegmentBytes] = $"{16 << 20}",
            });
    });

    private Task<string[][]> EnsureTopics(IEnumerable<string> names, Func<string, NewTopic> describe, MutatingClient? client = null)
    {
        var missing = names.Where(name => cluster.Image.FindTopic(name) is null).ToHashSet();
        if (missing.Count == 0)
        {
            return Task.FromResult<string[][]>([]);
        }

        lock (creatingGate)
        {
            var fresh = missing.Where(name => !creating.ContainsKey(name)).ToList();
            if (fresh.Count > 0)
            {
                var creation = Create(fresh, describe, client);
                fresh.ForEach(name => creating.Add(name, creation));
            }

            return Task.WhenAll(missing.Select(name => creating[name]).Distinct().ToArray());
        }
    }

    /// <summary>Why a topic of coordinators could not be made when somebody needed it; null when nothing is known against it.</summary>
    public string? WhyMissing(string topic) => cluster.Image.FindTopic(topic) is null ? refusals.GetValueOrDefault(topic) : null;

    private async Task<string[]> Create(List<string> names, Func<string, NewTopic> describe, MutatingClient? client)
    {
        // Not under the lock of who starts it.
        await Task.Yield();
        try
        {
            var answer = await AskController<CreateTopicsReply>(new CreateTopics([.. names.Select(describe)], ValidateOnly: false) { Client = client }).ConfigureAwait(false);
            foreach (var topic in answer.Reply?.Topics.Where(static topic => TopicName.IsInternal(topic.Name)) ?? [])
            {
                Remember(topic);
            }

            // Another node may have been faster with the same topic: then it is there as well.
            var there = answer.Reply?.Topics
                .Where(topic => topic.Verdict.IsOk || topic.Verdict.Error == MetadataError.TopicAlreadyExists).Select(topic => topic.Name).ToList() ?? [];
            await WhenApplied(image => there.TrueForAll(name => image.FindTopic(name) is not null), there).ConfigureAwait(false);
            return ReportCollisions(answer.Reply?.Topics ?? []);
        }
        finally
        {
            lock (creatingGate)
            {
                names.ForEach(name => creating.Remove(name));
            }
        }
    }

    /// <summary>Logs why a name was rejected, because a Metadata response has no error message.</summary>
    private string[] ReportCollisions(IEnumerable<CreatedTopic> topics)
    {
        var rejected = topics.Where(static topic => topic.Verdict.Error == MetadataError.InvalidTopicName).ToList();
        var overLimit = topics.Where(static topic => topic.Verdict.Error == MetadataError.PolicyViolation);
        if (rejected.Concat(overLimit).ToList() is [var first, ..] && first.Name != lastCollision)
        {
            lastCollision = first.Name;
            OnTopicRefused?.Invoke($"{first.Name} cannot be created: {first.Verdict.Message}");
        }

        return [.. rejected.Select(static topic => topic.Name)];
    }

    private void Remember(CreatedTopic topic)
    {
        if (topic.Verdict.IsOk || topic.Verdict.Error == MetadataError.TopicAlreadyExists)
        {
            refusals.TryRemove(topic.Name, out _);
            return;
        }

        var setting = topic.Verdict.Error == MetadataError.InvalidReplicationFactor ? InternalTopics.ReplicationSettingOf(topic.Name) : null;
        var reason =
            $"{topic.Name} cannot be created: {topic.Verdict.Message}{(setting is null ? "" : $" {setting} sets its replication factor.")}";
        if (refusals.GetValueOrDefault(topic.Name) != reason)
        {
            refusals[topic.Name] = reason;
            OnTopicRefused?.Invoke(reason);
        }
    }

    /// <summary>A block of producer ids; null when there is none now, be it that this node's registration is not known here yet.</summary>
    private async Task<ProducerIdBlock?> NextProducerIds() =>
        // The epoch of the latest registration: the controller refuses older ones.
        cluster.Image.Brokers.GetValueOrDefault(NodeId) is { } self
            ? (await AskController<ProducerIdBlock>(new AllocateProducerIds(NodeId, self.Epoch)).ConfigureAwait(false)).Reply
            : null;

    /// <summary>How long the controller may take: the limit also holds where the client does not say.</summary>
    private TimeSpan Bounded(int timeoutMs) => TimeSpan.FromMilliseconds(timeoutMs <= 0 ? longestWaitMs : Math.Min(timeoutMs, longestWaitMs));

    private NewTopic NewTopic(string name)
    {
        var (count, replication, settings) = InternalTopics.LayoutOf(name, ReplicationDefaults.Apply(Options, cluster.Image));
        return NewTopic(name, count, replication, settings);
    }

    private static NewTopic NewTopic(string name, int partitions, short replicationFactor, IReadOnlyDictionary<string, string> settings) => new(
        name,
        TopicId.NewRandom(),
        partitions,
        replicationFactor,
        ImmutableSortedDictionary<int, ImmutableArray<NodeId>>.Empty,
        settings.ToImmutableSortedDictionary(static setting => setting.Key, string? (setting) => setting.Value));
}
