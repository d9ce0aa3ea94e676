using System.Collections.Concurrent;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>An offset that a group committed, or was told when it asked for what is committed.</summary>
/// <param name="AskedUs">When the question left.</param>
/// <param name="AnsweredUs">When the answer was here.</param>
internal readonly record struct GroupOffset(long AskedUs, long AnsweredUs, int Partition, long Offset);

/// <summary>A consumer group: its members, and the offsets that it committed.</summary>
/// <param name="transforms">Whether its members write one record for each that they read, in the transaction that commits the offset.</param>
internal sealed class GroupHistory(string name, bool transforms)
{
    public string Name => name;

    public bool Transforms => transforms;

    public ConcurrentQueue<ReaderHistory> Members { get; } = [];

    /// <summary>Those that were acknowledged.</summary>
    public ConcurrentQueue<GroupOffset> Commits { get; } = [];

    /// <summary>What the group's coordinator said, when it was asked.</summary>
    public ConcurrentQueue<GroupOffset> Answers { get; } = [];

    /// <summary>What was committed for each of the group's partitions in the end.</summary>
    public Dictionary<int, long> Final { get; } = [];

    public void Join(ReaderHistory member) => Members.Enqueue(member);

    public void Commit(GroupOffset offset) => Commits.Enqueue(offset);

    public void Answer(GroupOffset offset) => Answers.Enqueue(offset);
}
