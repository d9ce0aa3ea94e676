using ActorBroker.Model;

namespace ActorBroker.Coordination.Groups;

/// <summary>What <see cref="GroupSteerer"/> needs to know about the members of a group.</summary>
internal interface ISteerableMembers
{
    /// <summary>Gets why the members cannot be steered safely; null if they can.</summary>
    string? SteeringObstacle { get; }

    /// <summary>Returns what may still read or commit one of the partitions; null once nothing can.</summary>
    string? FindReleaseBlocker(PartitionSelection partitions);

    /// <summary>Returns whether the members have received those of the partitions to which they subscribe.</summary>
    bool HaveReceived(IEnumerable<TopicPartition> partitions);

    /// <summary>Returns the partitions that a member has, or has yet to give up. For null, returns those of all members.</summary>
    IEnumerable<TopicPartition> HeldBy(string? memberId);
}
