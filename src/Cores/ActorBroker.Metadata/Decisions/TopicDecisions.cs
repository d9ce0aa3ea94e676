using System.Collections.Immutable;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Inventories;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Topics that come, grow and go.</summary>
internal sealed class TopicDecisions(ControllerOptions options)
{
    private readonly MutationQuotas quotas = new(options);

    public ControllerReply Decide(Draft draft, CreateTopics command)
    {
        if (IsExcessive(command.Topics.Sum(PartitionsOf), out var excessive))
        {
            return new CreateTopicsReply([.. command.Topics.DistinctBy(topic => topic.Name).Select(topic => new CreatedTopic(topic.Name, TopicId.Zero, -1, -1, excessive))]);
        }

        var image = draft.Image;
        var events = new List<MetadataEvent>();
        var replies = ImmutableArray.CreateBuilder<CreatedTopic>();
        var asked = new HashSet<string>();
        var twice = command.Topics.GroupBy(topic => topic.Name).Where(group => group.Count() > 1).Select(group => group.Key).ToHashSet();
        var placed = 0;
        var creators = new CreatorRules(image);
        var taken = options.DiskIgnoresCase ? new CaseInsensitiveTopicNames(image) : null;
        foreach (var topic in command.Topics)
        {
            if (!asked.Add(topic.Name))
            {
                continue;
            }

            if (image.FindTopic(topic.Id) is { } known && known.Name == topic.Name)
            {
                // The same command again, after a controller whose answer was lost.
                replies.Add(new CreatedTopic(topic.Name, topic.Id, known.Partitions.Count, (short)known.Partitions[0].Replicas.Length, Verdict.Ok));
                continue;
            }

            var verdict = twice.Contains(topic.Name)
                ? new Verdict(MetadataError.InvalidRequest, "Duplicate topic name.")
                : CheckCreator(image, command, topic) ?? CheckNewTopic(image, topic, taken);
            var creator = creators.FindCreator(topic, command.Client, options.Services);
            if (!verdict.IsOk || !TryAssign(image, topic, placed, out var assignments, out verdict)
                || !(verdict = creators.Check(creator, assignments.Length) ?? quotas.Take(draft, command.Client, assignments.Length)).IsOk)
            {
                replies.Add(new CreatedTopic(topic.Name, TopicId.Zero, -1, -1, verdict));
                continue;
            }

            placed += assignments.Length;
            creators.Add(creator, assignments.Length);
            taken?.Add(topic.Name);
            replies.Add(new CreatedTopic(topic.Name, topic.Id, assignments.Length, (short)assignments[0].Length, Verdict.Ok));
            events.Add(new TopicCreated(topic.Id, topic.Name));
            var configs = OwnerRules.Complete(topic, command, options.Services);
            configs = creator is null ? configs.Remove(LimitEntries.Creator) : configs.SetItem(LimitEntries.Creator, creator);
            events.AddRange(configs.Select(config =>
                OwnerRules.ToStored(topic.Id, new ConfigChanged(ConfigResource.Topic(topic.Name), config.Key, config.Value))));
            events.AddRange(assignments.Select((replicas, index) => Assignments.Begin(draft, topic.Id, index, replicas)));
        }

        MaybeAdd(draft, events, command.ValidateOnly);
        return new CreateTopicsReply(replies.ToImmutable());
    }

    /// <summary>Topics and partitions of one command are decided each for itself, on the cluster as it was before.</summary>
    private static void MaybeAdd(Draft draft, List<MetadataEvent> events, bool isValidation) => draft.AddRange(isValidation ? [] : events);

    private static Verdict? CheckCreator(ClusterImage image, CreateTopics command, NewTopic topic) =>
        topic.Configs.ContainsKey(LimitEntries.Creator) ? CreatorRules.CheckAssignment(image, command.MayAssignCreators) : null;

    private int CountOf(NewTopic topic) => topic.Partitions == -1 ? options.DefaultPartitions : topic.Partitions;

    private long PartitionsOf(NewTopic topic) => topic.Assignments.IsEmpty ? Math.Max(CountOf(topic), 0) : topic.Assignments.Count;

    private bool IsExcessive(long partitions, out Verdict verdict)
    {
        verdict = partitions > options.MaxPartitionsPerRequest
            ? new Verdict(MetadataError.PolicyViolation, "Excessively large number of partitions per request.")
            : Verdict.Ok;
        return !verdict.IsOk;
    }

    private static Verdict CheckName(ClusterImage image, string name, CaseInsensitiveTopicNames? taken)
    {
        if (TopicName.Problem(name) is { } problem)
        {
            return new Verdict(MetadataError.InvalidTopicName, $"Topic name is invalid: {problem}");
        }

        if (name == TopicName.ClusterMetadata || HiddenTopicName.Matches(name))
        {
            return new Verdict(MetadataError.InvalidRequest, $"Creation of internal topic {name} is prohibited.");
        }

        if (image.FindTopic(name) is not null)
        {
            return new Verdict(MetadataError.TopicAlreadyExists, $"Topic '{name}' already exists.");
        }

        if (TopicCollisions.Find(image, name) is { } other)
        {
            return new Verdict(MetadataError.InvalidTopicName, $"Topic '{name}' collides with existing topic: {other}");
        }

        return taken?.Check(name) ?? Verdict.Ok;
    }

    private Verdict CheckNewTopic(ClusterImage image, NewTopic topic, CaseInsensitiveTopicNames? taken)
    {
        if (CheckName(image, topic.Name, taken) is { IsOk: false } rejection)
        {
            return rejection;
        }

        foreach (var (name, value) in topic.Configs)
        {
            if (value is null)
            {
                return new Verdict(MetadataError.InvalidConfig, $"Null value not supported for topic configs: {name}");
            }

            var invalid = OwnerRules.IsOwnerSetting(name) ? OwnerRules.ProblemOf(name, value) : options.TopicConfigProblem(name, value);
            if ((invalid ?? SchemaValidationSupport.ProblemOf(image, name, value) ?? OwnerRules.LevelProblem(image, name, value))
                is { } wrong)
            {
                return new Verdict(MetadataError.InvalidConfig, wrong);
            }
        }

        return new TieredTopicRules(options, image, topic.Name, topic.Configs!).Problem() is { } conflict
            ? new Verdict(MetadataError.InvalidConfig, conflict)
            : Verdict.Ok;
    }

    private bool TryAssign(
        ClusterImage image, NewTopic topic, int placedBefore, out ImmutableArray<ImmutableArray<NodeId>> assignments, out Verdict verdict)
    {
        assignments = [];
        if (!topic.Assignments.IsEmpty)
        {
            verdict = CheckManual(image, topic);
            assignments = [.. topic.Assignments.Values];
            return verdict.IsOk;
        }

        var count = CountOf(topic);
        var replication = topic.ReplicationFactor == -1
            ? options.Replication?.FactorIn(image) ?? options.DefaultReplicationFactor
            : topic.ReplicationFactor;
        verdict = Assignments.CheckCounts(image, count, replication);
        if (verdict.IsOk)
        {
            assignments = ReplicaPlacer.Place(Assignments.Open(image), count, replication, image.PartitionCount + placedBefore);
        }

        return verdict.IsOk;
    }

    private static Verdict CheckManual(ClusterImage image, NewTopic topic)
    {
        if (topic.Partitions != -1)
        {
            return new Verdict(MetadataError.InvalidRequest, "A manual partition assignment was specified, but numPartitions was not set to -1.");
        }

        if (topic.ReplicationFactor != -1)
        {
            return new Verdict(MetadataError.InvalidRequest, "A manual partition assignment was specified, but replication factor was not set to -1.");
        }

        if (!topic.Assignments.Keys.SequenceEqual(Enumerable.Range(0, topic.Assignments.Count)))
        {
            return new Verdict(MetadataError.InvalidReplicaAssignment, "partitions should be a consecutive 0-based integer sequence");
        }

        return Assignments.CheckNew(image, [.. topic.Assignments.Values], firstPartition: 0, topic.Assignments[0].Length);
    }

    public ControllerReply Decide(Draft draft, DeleteTopics command)
    {
        var image = draft.Image;
        var replies = ImmutableArray.CreateBuilder<DeletedTopic>();
        var twice = command.Topics.GroupBy(reference => reference).Where(group => group.Count() > 1).Select(group => group.Key).ToHashSet();
        foreach (var group in command.Topics.Distinct().GroupBy(reference => Find(image, reference)?.Id ?? TopicId.Zero))
        {
            var topic = image.FindTopic(group.Key);
            if (topic is not null && group.Count() > 1)
            {
                replies.Add(new DeletedTopic(topic.Name, topic.Id, new Verdict(MetadataError.InvalidRequest, "The provided topic name maps to an ID that was already supplied.")));
                continue;
            }

            foreach (var reference in group)
            {
                var verdict = twice.Contains(reference) ? new Verdict(MetadataError.InvalidRequest, reference.Name is null ? "Duplicate topic id." : "Duplicate topic name.")
                    : topic is not null ? OwnerRules.Check(image, command, topic.Name, TopicCall.Delete)
                        ?? DeletionRules.Check(image, topic)
                        ?? quotas.Take(draft, command.Client, topic.Partitions.Count)
                    : reference.Name is null ? new Verdict(MetadataError.UnknownTopicId, "This server does not host this topic ID.")
                    : new Verdict(MetadataError.UnknownTopic, "This server does not host this topic-partition.");
                replies.Add(topic is not null && !twice.Contains(reference) ? new DeletedTopic(topic.Name, topic.Id, verdict) : new DeletedTopic(reference.Name, reference.TopicId, verdict));
                if (verdict.IsOk)
                {
                    DeletionRules.Delete(draft, command, topic!);
                }
            }
        }

        return new DeleteTopicsReply(replies.ToImmutable());
    }

    public ControllerReply Decide(Draft draft, UndeleteTopic command)
    {
        var taken = options.DiskIgnoresCase ? new CaseInsensitiveTopicNames(draft.Image) : null;
        return new VerdictReply(DeletionRules.Decide(draft, command, name => CheckName(draft.Image, name, taken), options.Services));
    }

    private static TopicImage? Find(ClusterImage image, TopicReference reference) =>
        image.FindVisibleTopic(reference.Name is { } name ? image.FindTopic(name)?.Id ?? TopicId.Zero : reference.TopicId);

    /// <param name="linkId">The cluster link that follows its source; null for a client.</param>
    public ControllerReply Decide(Draft draft, CreatePartitions command, Guid? linkId = null)
    {
        var image = draft.Image;
        var added = command.Topics.Sum(more => Math.Max((long)more.Count - (image.FindTopic(more.Topic)?.Partitions.Count ?? more.Count), 0));
        if (IsExcessive(added, out var excessive))
        {
            return new CreatePartitionsReply([.. command.Topics.Select(more => more.Topic).Distinct().Select(topic => (topic, excessive))]);
        }

        var events = new List<MetadataEvent>();
        var creators = new CreatorRules(image);
        var replies = ImmutableArray.CreateBuilder<(string, Verdict)>();
        foreach (var group in command.Topics.GroupBy(topic => topic.Topic))
        {
            var verdict = group.Count() > 1
                ? new Verdict(MetadataError.InvalidRequest, "Duplicate topic name.")
                : OwnerRules.Check(image, command, group.Key, TopicCall.AddPartitions)
                    ?? TryGrow(draft, command.Client, linkId, group.First(), creators, events);
            replies.Add((group.Key, verdict));
        }

        MaybeAdd(draft, events, command.ValidateOnly);
        return new CreatePartitionsReply(replies.ToImmutable());
    }

    private Verdict TryGrow(
        Draft draft, MutatingClient? client, Guid? linkId, MorePartitions more, CreatorRules creators, List<MetadataEvent> events)
    {
        var image = draft.Image;
        if (image.FindTopic(more.Topic) is not { } topic)
        {
            return new Verdict(MetadataError.UnknownTopic, "This server does not host this topic-partition.");
        }

        if (MirrorDecisions.ProblemOfGrowth(image, topic, linkId) is { } problem)
        {
            return new Verdict(MetadataError.InvalidRequest, problem);
        }

        var before = topic.Partitions.Count;
        if (more.Count <= before)
        {
            return new Verdict(MetadataError.InvalidPartitions, more.Count == before
                ? $"Topic already has {before} partition(s)."
                : $"The topic {more.Topic} currently has {before} partition(s); {more.Count} would not be an increase.");
        }

        var replication = (short)topic.Partitions[0].Replicas.Except(topic.Partitions[0].Removing).Count();
        var added = more.Count - before;
        var creator = image.CreatorOf(topic.Id);
        var verdict = more.Assignments is not { } manual ? Assignments.CheckCounts(image, more.Count, replication)
            : manual.Length == added ? Assignments.CheckNew(image, manual, before, replication)
            : new Verdict(MetadataError.InvalidReplicaAssignment, $"Attempted to add {added} additional partition(s), but only {manual.Length} assignment(s) were specified.");
        if (verdict.IsOk)
        {
            // A user must not escape its limit through a topic that counts against another user, or against none.
            verdict = creators.Check(creator, added)
                ?? (client?.User == creator ? null : creators.Check(client?.User, more.Count))
                ?? quotas.Take(draft, client, added);
        }

        if (verdict.IsOk)
        {
            creators.Add(creator, added);
            var assignments = more.Assignments ?? ReplicaPlacer.Place(Assignments.Open(image), added, replication, image.PartitionCount);
            events.AddRange(assignments.Select((replicas, index) => Assignments.Begin(draft, topic.Id, before + index, replicas)));
        }

        return verdict;
    }
}
