using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Services.Runtime.Standby;

/// <summary>Compares the ends of a switched link's mirrors with its checkpoints of the source.</summary>
/// <param name="mirrors">The link's topics by name.</param>
/// <param name="checkpoints">Newest first.</param>
internal sealed class Takeover(IReadOnlyDictionary<string, MirroredTopic> mirrors, IReadOnlyList<SourceCheckpoint> checkpoints)
{
    public IEnumerable<string> Topics => mirrors.Keys;

    public SourceCheckpoint? Latest => checkpoints is [var newest, ..] ? newest : null;

    /// <summary>Gets whether any topic was switched without the source.</summary>
    public bool IsFailover { get; } = mirrors.Values.Any(static mirror => mirror.IsFailover);

    /// <summary>Gets whether the source was reachable at the switch, and was free to run the same work.</summary>
    public bool IsSourceLive => !IsFailover && Latest is not { IsSourceDormant: true };

    /// <summary>Returns the source's end offset before a checkpoint. All earlier records precede its group offsets.</summary>
    public static long StartOf(SourceCheckpoint checkpoint, TopicPartition partition) =>
        checkpoint.Topics.GetValueOrDefault(partition.Topic)?.Before.ElementAtOrDefault(partition.Partition) ?? 0;

    public bool Carries(string topic) => mirrors.ContainsKey(topic);

    public bool IsEmpty(string topic) => mirrors.GetValueOrDefault(topic)?.SwitchOffsets.Values.All(static end => end == 0) != false;

    public bool HasAborted(string topic) => mirrors.GetValueOrDefault(topic) is { HasAbortedTransactions: true };

    /// <summary>Returns the end of the mirrored records.</summary>
    public long EndOf(TopicPartition partition) =>
        mirrors.GetValueOrDefault(partition.Topic)?.SwitchOffsets.GetValueOrDefault(partition.Partition) ?? 0;

    /// <summary>Returns whether the topics were idle during a checkpoint, and their mirrors end exactly there.</summary>
    public bool EndsAt(SourceCheckpoint checkpoint, IReadOnlyCollection<string> topics) =>
        !topics.Any(HasAborted) && Covers(checkpoint, topics) && !AdditionsTo(checkpoint, topics).Any();

    /// <summary>Returns the newest checkpoint up to which the topics are completely mirrored; null for none.</summary>
    public SourceCheckpoint? FindCovered(IReadOnlyCollection<string> topics, Func<SourceCheckpoint, bool>? isUsable = null) =>
        // A transaction that was complete at the last checkpoint may have had no marker yet, in which case the switch aborted it.
        checkpoints.Where(checkpoint => Covers(checkpoint, topics)).Skip(topics.Any(HasAborted) ? 1 : 0)
            .FirstOrDefault(checkpoint => isUsable?.Invoke(checkpoint) != false);

    /// <summary>Returns a group's offsets at the newest checkpoint up to which its outputs are fully mirrored, or null.</summary>
    public Dictionary<TopicPartition, long>? FindCoveredOffsets(string group, IReadOnlyCollection<string> outputs) =>
        FindCovered(outputs)?.Groups.GetValueOrDefault(group)?.Offsets
            .ToDictionary(static one => new TopicPartition(one.Topic, one.Partition), static one => one.Offset);

    /// <summary>Lists the mirrored offsets that follow a checkpoint, as in "orders-0 from offset 7"; empty if there are none.</summary>
    public string DescribeAdditions(SourceCheckpoint checkpoint, IReadOnlyCollection<string> topics) => string.Join(
        ", ", AdditionsTo(checkpoint, topics).Select(partition => $"{partition} from offset {StartOf(checkpoint, partition)}"));

    private IEnumerable<TopicPartition> AdditionsTo(SourceCheckpoint checkpoint, IEnumerable<string> topics) =>
        from topic in topics
        from index in mirrors.GetValueOrDefault(topic)?.SwitchOffsets.Keys.Order().ToArray() ?? []
        let partition = new TopicPartition(topic, index)
        where EndOf(partition) > StartOf(checkpoint, partition)
        select partition;

    private bool Covers(SourceCheckpoint checkpoint, IEnumerable<string> topics) => topics.All(topic =>
        (checkpoint.Topics.GetValueOrDefault(topic)?.After ?? []).Index().All(end => end.Item <= EndOf(new(topic, end.Index))));
}
