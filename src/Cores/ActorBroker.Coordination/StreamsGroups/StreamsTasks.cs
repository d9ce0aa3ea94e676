using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>The tasks of a member, by what it does with them.</summary>
/// <param name="Active">Those that it processes.</param>
/// <param name="Standby">Those whose state it keeps ready for the case that another member fails.</param>
/// <param name="Warmup">Those whose state it fetches, to process them afterwards.</param>
public sealed record StreamsTasks(ImmutableSortedSet<TaskId> Active, ImmutableSortedSet<TaskId> Standby, ImmutableSortedSet<TaskId> Warmup)
{
    public static StreamsTasks None { get; } = new([], [], []);

    public bool IsEmpty => Active.IsEmpty && Standby.IsEmpty && Warmup.IsEmpty;

    public IEnumerable<TaskId> All => Active.Concat(Standby).Concat(Warmup);

    public StreamsTasks Intersect(StreamsTasks other) => new(Active.Intersect(other.Active), Standby.Intersect(other.Standby), Warmup.Intersect(other.Warmup));

    public StreamsTasks Except(StreamsTasks other) => new(Active.Except(other.Active), Standby.Except(other.Standby), Warmup.Except(other.Warmup));

    public StreamsTasks Union(StreamsTasks other) => new(Active.Union(other.Active), Standby.Union(other.Standby), Warmup.Union(other.Warmup));

    public bool Overlaps(StreamsTasks other) => Active.Overlaps(other.Active) || Standby.Overlaps(other.Standby) || Warmup.Overlaps(other.Warmup);

    public bool IsSubsetOf(StreamsTasks other) => Except(other).IsEmpty;

    public bool Equals(StreamsTasks? other) => other is not null && Active.SetEquals(other.Active) && Standby.SetEquals(other.Standby) && Warmup.SetEquals(other.Warmup);

    public override int GetHashCode() => HashCode.Combine(Active.Count, Standby.Count, Warmup.Count);
}
