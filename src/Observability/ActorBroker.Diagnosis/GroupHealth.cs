using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Platform;
using ActorBroker.Protocol;

namespace ActorBroker.Diagnosis;

/// <summary>Finds groups that do not get on: it takes two looks at them with some time between.</summary>
/// <remarks>Only for code that was written against release 1.0.0. The product uses <see cref="KafkaAdmin.Lag"/>.</remarks>
public sealed class GroupHealth(KafkaAdmin admin)
{
    private static readonly string[] Rebalancing = ["PreparingRebalance", "CompletingRebalance", "Assigning", "Reconciling", "NotReady"];

    /// <summary>What one look shows of those that may be stuck.</summary>
    /// <param name="Waiting">How far the group is in partitions that have more records for it.</param>
    public sealed record Look(string Group, string State, IReadOnlyDictionary<TopicPartition, long> Waiting);

    /// <summary>The groups with members that are rebalancing, or have records before them.</summary>
    public async Task<IReadOnlyList<Look>> LookAsync(CancellationToken cancellation)
    {
        var looks = new List<Look>();
        foreach (var group in (await admin.ListGroupsAsync(cancellation: cancellation)).Where(static group => group.State is not ("Empty" or "Dead") && group.Type != "share"))
        {
            var committed = (await admin.ListGroupOffsetsAsync(group.GroupId, cancellation: cancellation)).Where(static one => one.Offset >= 0).ToDictionary(static one => one.Partition, static one => one.Offset);
            var ends = committed.Count == 0 ? [] : await admin.ListOffsetsAsync(committed.Keys.ToDictionary(static one => one, static _ => OffsetSpec.Latest), cancellation: cancellation);
            var waiting = ends.Where(end => end.Error == ErrorCode.None && end.Offset > committed[end.Partition]).ToDictionary(static end => end.Partition, end => committed[end.Partition]);
            if (waiting.Count > 0 || Rebalancing.Contains(group.State))
            {
                looks.Add(new Look(group.GroupId, group.State, waiting));
            }
        }

        return looks;
    }

    /// <summary>What was the same both times.</summary>
    public static IEnumerable<Finding> Compare(IReadOnlyList<Look> before, IReadOnlyList<Look> after, TimeSpan between)
    {
        var seconds = (int)between.TotalSeconds;
        foreach (var (first, second) in before.Join(after, static look => look.Group, static look => look.Group, static (first, second) => (first, second)))
        {
            var group = CommandArgument.IsExpressible(first.Group) ? CommandArgument.Quote(first.Group) : "NAME";
            var advice = $"actorbroker groups --describe --why --group {group} shows which members are blocking it";
            var subject = new FindingSubject(FindingSubject.Group, first.Group);
            if (Rebalancing.Contains(first.State) && first.State == second.State)
            {
                yield return Finding.Warning($"group {first.Group} has been in state {first.State} for {seconds} s", advice)
                    with { Subject = subject };
                continue;
            }

            var stuck = first.Waiting.Where(one => second.Waiting.TryGetValue(one.Key, out var offset) && offset == one.Value).Select(static one => one.Key).ToArray();
            if (stuck.Length > 0)
            {
                yield return Finding.Warning(
                    $"group {first.Group} has members but has made no progress for {seconds} s on {stuck.Length} lagging "
                    + $"partition(s), including {stuck[0]}",
                    $"Check its consumers; {advice}") with { Subject = subject };
            }
        }
    }
}
