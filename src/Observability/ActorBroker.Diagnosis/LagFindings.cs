using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Platform;

namespace ActorBroker.Diagnosis;

/// <summary>Puts a group's lag into words, for <c>doctor</c>, <c>groups describe</c> and the console.</summary>
internal static class LagFindings
{
    /// <summary>Returns the group's loss, risk and cause, as far as it has them.</summary>
    public static IEnumerable<Finding> Of(GroupLagReport group, IReadOnlyList<GroupMember> members) =>
        ((Finding?[])[OfLoss(group), OfRisk(group), OfCause(group, members), OfMove(group), OfPause(group), OfUncommitted(group)])
            .OfType<Finding>();

    public static Finding? OfLoss(GroupLagReport group)
    {
        var lost = group.Partitions.Where(static partition => partition.DeletedRecords > 0).ToList();
        if (lost.MaxBy(static partition => partition.DeletedRecords) is not { } worst)
        {
            return null;
        }

        var count = lost.Sum(static partition => partition.DeletedRecords);
        var reset = $"A stopped group continues after actorbroker groups reset-offsets {Argument(group.GroupId)} "
            + $"-t {worst.Partition.Topic}:{worst.Partition.Partition} --to-earliest --execute";
        return lost.TrueForAll(static partition => partition.IsDeletionUncertain)
            ? Create(
                group,
                $"up to {Count(count, "record")} of {Places(worst, lost.Count)} may have been deleted before group {group.GroupId} read "
                + "them, unless those offsets were transaction markers and aborted records",
                $"Check whether the application misses records. {reset}")
            : Create(
                group,
                $"{Count(count, "record")} of {Places(worst, lost.Count)} {(count == 1 ? "was" : "were")} deleted before group "
                + $"{group.GroupId} read {(count == 1 ? "it" : "them")}",
                $"Produce them again if they are needed, and raise the topic's retention. {reset}");
    }

    public static Finding? OfRisk(GroupLagReport group)
    {
        var risky = group.Partitions.Where(static partition => partition.IsAtRisk).ToList();
        if (risky.MaxBy(static partition => partition.RetentionUsed) is not { } worst)
        {
            return null;
        }

        var when = worst.ExpiresIn is { } time
            ? time < TimeSpan.FromSeconds(1) ? "at its next check" : $"in {Duration(time)}"
            : string.Create(CultureInfo.InvariantCulture, $"soon: {worst.RetentionUsed * 100:0} % of retention.bytes follow them");
        return Create(
            group, $"retention can delete records of {Places(worst, risky.Count)} that group {group.GroupId} has not read {when}",
            $"Raise the retention of {worst.Partition.Topic} with actorbroker configs alter, then start or scale the group's consumers");
    }

    public static Finding? OfCause(GroupLagReport group, IReadOnlyList<GroupMember> members)
    {
        var affected = group.Partitions.Where(partition => partition.Cause == group.Cause).ToList();
        var worst = affected.MaxBy(static partition => (partition.Age, partition.Records));
        var (name, time, describe) = (group.GroupId, Duration(group.CauseDuration ?? TimeSpan.Zero), DescribeCommand(group.GroupId));
        var owner = members.FirstOrDefault(member => worst is not null && member.Assignment.Contains(worst.Partition));
        var reader = owner is null ? "its consumer" : $"consumer {owner.ClientId} at {owner.ClientHost.TrimStart('/')}";
        return (group.Cause, worst) switch
        {
            (LagCause.None or LagCause.Paused, _) => null,
            (LagCause.RebalanceLoop, _) => Create(
                group, $"group {name} is in a rebalance loop: {group.RecentRebalances} rebalances in {time}",
                $"Look for consumers that crash or exceed max.poll.interval.ms; {describe} --why shows what started each rebalance"),
            (LagCause.StuckRebalance, _) => Create(
                group, $"group {name} has been rebalancing for {time}", $"Run {describe} --why to see which members are blocking it"),
            (LagCause.NoMembers, { } partition) => Create(
                group, $"group {name} has no members that read {partition.Partition.Topic}, and is {Distance(group)}",
                $"Start its consumers. If they are retired, run actorbroker groups delete-offsets {Argument(name)} "
                + $"-t {partition.Partition.Topic}"),
            (LagCause.OpenTransaction, { } partition) => Create(
                group,
                $"an open transaction of {ProducerOf(partition)} has blocked group {name} for {time} at offset {partition.NextOffset} of "
                + Places(partition, affected.Count),
                partition.BlockingTransactionalId is { } id
                    ? "Have the producer commit, or restart it, which aborts the transaction; "
                      + $"actorbroker transactions describe {Argument(id)} shows its timeout"
                    : $"Have the producer commit; actorbroker transactions describe-producers {partition.Partition.Topic} "
                      + $"--partition {partition.Partition.Partition} shows the transaction") with
            {
                Names = new(FindingSubject.Transaction, $"{partition.BlockingProducerId}"),
            },
            (LagCause.StuckMember, { } partition) => Create(
                group,
                $"group {name} has members but has made no progress for {time} at offset {partition.NextOffset} of "
                + $"{Places(partition, affected.Count)}, and is {Distance(group)}",
                $"Check {reader}, which may be failing on that record; {describe} shows all partitions, and actorbroker groups skip "
                + $"{Argument(name)} -t {partition.Partition.Topic}:{partition.Partition.Partition} passes over the record"),
            (LagCause.HotPartition, { } partition) => Create(
                group, $"group {name} is falling behind on the hot partition {partition.Partition}, and is {Distance(group)}",
                $"More consumers will not help. Speed up {reader}, or spread the keys; actorbroker top shows the hot keys"),
            (LagCause.SlowMembers, { } partition) => Create(
                group,
                $"group {name} reads more slowly than records arrive in {Places(partition, affected.Count)}, and is {Distance(group)}",
                $"Add consumers or speed them up, starting with {reader}; {describe} shows all partitions"),
            _ => Create(group, $"group {name} is {Distance(group)}", $"Run {describe}"),
        };
    }

    public static Finding? OfPause(GroupLagReport group) => group.Steering is not { Paused.IsEmpty: false } steering ? null
        : steering.Obstacle is { } obstacle ? Create(
            group, $"group {group.GroupId} is paused for {steering.Paused.Describe()}, but its consumers may still read: {obstacle}",
            $"Stop the consumers instead, and run actorbroker groups resume {Argument(group.GroupId)}")
        : Create(
            group,
            $"group {group.GroupId} is paused for {steering.Paused.Describe()}{(group.Records > 0 ? $", and is {Distance(group)}" : "")}",
            $"When it should continue, run actorbroker groups resume {Argument(group.GroupId)}");

    public static Finding? OfMove(GroupLagReport group) => group.Steering?.Move is not { } move ? null : Create(
        group,
        $"group {group.GroupId} has an unfinished '{move.Request}': "
        + (move.IsApplied
            ? "its offsets have moved, and its partitions are resumed"
            : $"{move.ToSelection().Describe()} stays paused until it moves"),
        $"Unless that command is still running, run it again to finish it. actorbroker groups resume {Argument(group.GroupId)} "
        + (move.IsApplied ? "also clears it" : "cancels it"));

    /// <summary>The broker cannot tell a consumer that fails on its first record from one that never commits.</summary>
    public static Finding? OfUncommitted(GroupLagReport group) => group.UncommittedPartitions is not [var first, ..] all ? null : Create(
        group,
        $"group {group.GroupId} has members but has not committed an offset in {Places(first, all.Count)}, so its lag there is unknown",
        "Check its consumers, which may be failing on their first record. No action is needed if they store their offsets elsewhere, "
        + "or wait for new records") with
    {
        Rank = FindingRank.Unchecked,
    };

    /// <summary>Returns text such as "120 records and 5 minutes behind".</summary>
    public static string Distance(GroupLagReport group) =>
        $"{(group.IsExact ? "" : "about ")}{Count(group.Records, "record")}{(group.Age is { } age ? $" and {Duration(age)}" : "")} behind";

    public static string DescribeCommand(string groupId) => $"actorbroker groups describe {Argument(groupId)}";

    public static string Count(long count, string noun) =>
        string.Create(CultureInfo.InvariantCulture, $"{count:N0} {noun}{(count == 1 ? "" : "s")}");

    public static string Duration(TimeSpan time) => BrokerChecks.Duration(Math.Round(time.TotalMilliseconds));

    private static string ProducerOf(PartitionLagReport partition) => partition.BlockingTransactionalId is { } id
        ? $"transactional id {id}"
        : $"producer {partition.BlockingProducerId}";

    private static string Places(PartitionLagReport worst, int count) => Places(worst.Partition, count);

    private static string Places(TopicPartition first, int count) =>
        count == 1 ? $"{first}" : $"{first} and {Count(count - 1, "other partition")}";

    private static string Argument(string name) => CommandArgument.IsExpressible(name) ? CommandArgument.Quote(name) : "NAME";

    private static Finding Create(GroupLagReport group, string what, string advice) =>
        Finding.Warning(what, advice) with { Subject = new(FindingSubject.Group, group.GroupId) };
}
