using ActorBroker.Model;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Changes to the catalog of remote segments.</summary>
internal sealed class TieringDecisions(ControllerOptions options, TopicDecisions topics)
{
    public VerdictReply Decide(Draft draft, TieringCommand command) => new(command switch
    {
        _ when draft.Image.TieringProblem is { } problem => Invalid(problem),
        RemoteLogCommand change when Check(draft.Image, change.Fence) is { IsOk: false } rejection => rejection,
        StartRemoteCopy start => Start(draft, start),
        RemoteLogCommand change when !draft.Image.RemoteTopics.ContainsKey(change.Fence.Partition.TopicId) =>
            Invalid($"Partition {change.Fence.Partition} has no remote segments."),
        FinishRemoteCopy finish => Finish(draft, finish.Fence, finish.SegmentId),
        TruncateRemoteLog truncate => Truncate(draft, truncate.Fence.Partition, truncate.EndOffset),
        ExpireRemoteLog expire => Expire(draft, expire.Fence.Partition, expire.LogStartOffset),
        ForgetRemoteSegments forget => Forget(draft, forget),
        ForgetRemoteTopic forget => Forget(draft, forget.Topic),
        RestoreRemoteTopic restore => Restore(draft, restore),
        _ => throw new ArgumentException($"unknown controller command {command.GetType().Name}", nameof(command)),
    });

    /// <summary>Gives up all remote segments of a topic that is deleted or no longer tiered.</summary>
    public static void Discard(Draft draft, TopicId topic) =>
        draft.Add(draft.Image.RemoteTopics.ContainsKey(topic) ? new RemoteTopicDiscarded(topic) : null);

    private static Verdict Check(ClusterImage image, RemoteLogFence fence) =>
        image.FindTopic(fence.Partition.TopicId)?.Partitions.ElementAtOrDefault(fence.Partition.Partition) is not { } partition
            ? new Verdict(MetadataError.UnknownPartition, $"Partition {fence.Partition} does not exist.")
        : partition.LeaderEpoch != fence.LeaderEpoch
            ? new Verdict(MetadataError.FencedLeaderEpoch, $"Partition {fence.Partition} is not in leader epoch {fence.LeaderEpoch}.")
        : image.RemoteLogOf(fence.Partition).Revision != fence.Revision
            ? new Verdict(MetadataError.InvalidUpdateVersion, $"The remote segments of {fence.Partition} have changed.")
        : Verdict.Ok;

    private Verdict Start(Draft draft, StartRemoteCopy command)
    {
        var (partition, segment) = (command.Fence.Partition, command.Segment);
        var log = draft.Image.RemoteLogOf(partition);
        if (!Extends(segment, log.EndOffset) || log.Segments.ContainsKey(segment.Id) || segment.LeaderEpoch != command.Fence.LeaderEpoch)
        {
            return Invalid($"Segment {segment.Id} does not extend the remote log of {partition}.");
        }

        var name = draft.Image.TopicNames[partition.TopicId];
        if (new TieredTopicRules(options, draft.Image, name, draft.Image.ConfigOf(ConfigResource.Topic(name))).DiscardsRemoteData)
        {
            return Invalid($"Tiered storage is disabled for topic '{name}'.");
        }

        if (CheckCapacity(draft.Image, 1) is { IsOk: false } full)
        {
            return full;
        }

        if (!draft.Image.RemoteTopics.ContainsKey(partition.TopicId))
        {
            draft.Add(new RemoteTopicAdded(partition.TopicId, draft.Image.RemoteNameOf(partition.TopicId)!));
        }

        Set(draft, partition, log.Started, RemoteSegmentState.Deleting);
        Set(draft, partition, segment, RemoteSegmentState.Started);
        return Revise(draft, partition, log.Finished.IsEmpty ? command.LogStartOffset : log.StartOffset);
    }

    private static Verdict Finish(Draft draft, RemoteLogFence fence, Guid id)
    {
        var log = draft.Image.RemoteLogOf(fence.Partition);
        if (log.Started is not { } segment || segment.Id != id || segment.LeaderEpoch != fence.LeaderEpoch)
        {
            return Invalid($"Segment {id} of {fence.Partition} is not being uploaded by this leader.");
        }

        Set(draft, fence.Partition, segment, RemoteSegmentState.Finished);
        return Revise(draft, fence.Partition, log.StartOffset);
    }

    public static Verdict Truncate(Draft draft, TopicIdPartition partition, Offset end)
    {
        var log = draft.Image.RemoteLogOf(partition);
        Set(draft, partition, log.Started, RemoteSegmentState.Deleting);

        // The segment that contains the new end may have the only copy of the records before it.
        var last = end > log.StartOffset ? log.From(end - 1).FirstOrDefault() : null;
        foreach (var segment in log.From(end))
        {
            draft.Add(new RemoteSegmentSet(partition, segment.Id == last?.Id && segment.BaseOffset < end
                ? segment with { EndOffset = end, IsTruncated = true, Epochs = segment.Epochs.RemoveAll(entry => entry.StartOffset >= end) }
                : segment with { State = RemoteSegmentState.Deleting }));
        }

        return Revise(draft, partition, log.StartOffset);
    }

    private static Verdict Expire(Draft draft, TopicIdPartition partition, Offset start)
    {
        var log = draft.Image.RemoteLogOf(partition);
        foreach (var segment in log.Finished.Append(log.Started).TakeWhile(segment => segment?.EndOffset <= start))
        {
            Set(draft, partition, segment, RemoteSegmentState.Deleting);
        }

        return Revise(draft, partition, Offset.Max(start, log.StartOffset));
    }

    private static Verdict Forget(Draft draft, ForgetRemoteSegments command)
    {
        var segments = draft.Image.RemoteLogOf(command.Partition).Segments;
        draft.AddRange(command.SegmentIds.Where(id => segments.GetValueOrDefault(id)?.State == RemoteSegmentState.Deleting)
            .Select(id => new RemoteSegmentRemoved(command.Partition, id)));
        return Verdict.Ok;
    }

    private static Verdict Forget(Draft draft, TopicId topic)
    {
        var isDeleted = draft.Image.RemoteTopics.ContainsKey(topic) && draft.Image.FindTopic(topic) is null;
        draft.Add(isDeleted ? new RemoteTopicRemoved(topic) : null);
        return Verdict.Ok;
    }

    private Verdict Restore(Draft draft, RestoreRemoteTopic command)
    {
        var topic = command.Topic;
        var trial = new Draft(new ControllerState(draft.Image, draft.Sessions, draft.Steadiness), draft.Now);
        var creation = trial.Answer(
            topics.Decide(trial, new CreateTopics([topic], ValidateOnly: draft.Image.FindTopic(topic.Id) is not null)));
        var created = ((CreateTopicsReply)creation.Reply).Topics[0];
        var verdict = created.Verdict.IsOk ? Check(draft.Image, command, created.Partitions) : created.Verdict;
        if (!verdict.IsOk || command.ValidateOnly)
        {
            return verdict;
        }

        var epoch = new LeaderEpoch(1 + command.Logs.SelectMany(static log => log.Segments)
            .SelectMany(static segment => segment.Epochs.Select(static entry => entry.Epoch).Append(segment.LeaderEpoch))
            .DefaultIfEmpty().Max().Value);
        draft.AddRange(creation.Events.Select(change =>
            change is PartitionCreated added ? added with { Partition = added.Partition with { LeaderEpoch = epoch } } : change));
        draft.Add(new RemoteTopicAdded(topic.Id, topic.Name));
        foreach (var log in command.Logs)
        {
            var partition = new TopicIdPartition(topic.Id, log.Partition);
            foreach (var segment in log.Segments)
            {
                var isRetained = segment.EndOffset > log.StartOffset;
                Set(draft, partition, segment, isRetained ? RemoteSegmentState.Finished : RemoteSegmentState.Deleting);
            }

            Revise(draft, partition, log.StartOffset);
        }

        return ProducerIdDecisions.Decide(draft, new RaiseProducerIdFloor(command.ProducerIdFloor)).Verdict;
    }

    private Verdict Check(ClusterImage image, RestoreRemoteTopic command, int partitions)
    {
        bool IsValid(RestoredRemoteLog log) => log.Partition >= 0 && log.Partition < partitions
            && log.Segments.DistinctBy(static segment => segment.Id).Count() == log.Segments.Length
            && log.Segments.Index().All(entry =>
                Extends(entry.Item, entry.Index == 0 ? Offset.Zero : log.Segments[entry.Index - 1].EndOffset));

        return image.FindTopic(command.Topic.Id) is { } known
                ? new Verdict(MetadataError.TopicAlreadyExists, $"Topic '{known.Name}' already exists.")
            : image.RemoteTopics.ContainsKey(command.Topic.Id)
                ? Invalid($"Topic '{command.Topic.Name}' was deleted, and its objects are being removed.")
            : !command.Logs.All(IsValid) || command.Logs.DistinctBy(static log => log.Partition).Count() != command.Logs.Length
                ? Invalid($"The segments of topic '{command.Topic.Name}' are duplicated, out of order or in unknown partitions.")
            : CheckCapacity(image, command.Logs.Sum(static log => log.Segments.Length));
    }

    private Verdict CheckCapacity(ClusterImage image, int added) => added <= options.MaxRemoteSegments - image.RemoteSegmentCount
        ? Verdict.Ok
        : new Verdict(MetadataError.PolicyViolation, $"The cluster would exceed its limit of {options.MaxRemoteSegments} remote segments. "
            + "Raise tiering.max-segments on the controllers, use larger segments, or shorten retention.");

    private static bool Extends(RemoteSegment segment, Offset end) =>
        segment.EndOffset > Offset.Max(end, segment.BaseOffset) && segment.OverlapBytes >= 0 && segment.OverlapBytes <= segment.SizeBytes;

    private static void Set(Draft draft, TopicIdPartition partition, RemoteSegment? segment, RemoteSegmentState state) =>
        draft.Add(segment is null ? null : new RemoteSegmentSet(partition, segment with { State = state }));

    /// <summary>The image version keeps revisions unique when a topic leaves the catalog and returns.</summary>
    private static Verdict Revise(Draft draft, TopicIdPartition partition, Offset start)
    {
        draft.Add(new RemoteLogSet(partition, Math.Max(draft.Image.Version, draft.Image.RemoteLogOf(partition).Revision + 1), start));
        return Verdict.Ok;
    }

    private static Verdict Invalid(string message) => new(MetadataError.InvalidRequest, message);
}
