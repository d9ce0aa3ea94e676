using System.Collections.Immutable;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>To find the topics for regular expressions, off the threads of groups. It is answered by <see cref="ExpressionsResolved"/>.</summary>
/// <param name="MayDescribe">Which topics the member may see that made it necessary; null for all.</param>
public sealed record ResolveExpressions(IReadOnlyList<string> Expressions, Func<string, bool>? MayDescribe) : CoordinatorTask;

/// <param name="Topics">The names for each expression, sorted.</param>
/// <param name="Version">Of the catalog in which they were looked for.</param>
public sealed record ExpressionsResolved(IReadOnlyDictionary<string, ImmutableArray<string>> Topics, long Version) : ModernGroupEvent;

/// <summary>Has the regular expressions of a group's members turned into topics: when there is a new one, when there are new topics, and after some time.</summary>
internal sealed class ExpressionResolving(string groupId, ITopicCatalog topics, CoordinatorEffects<GroupRecord, GroupReply> effects)
{
    /// <summary>The shortest time between two rounds, as in Kafka.</summary>
    private const int PauseMs = 10_000;

    private bool isUnderWay;

    public void StartIfDue(ConsumerGroupLog group, Func<string, bool>? mayDescribe, int refreshIntervalMs, long nowMs)
    {
        if (isUnderWay || group.ExpressionReaders.IsEmpty)
        {
            return;
        }

        var known = group.Expressions.Values;
        var lastMs = known.Select(static resolved => resolved.ResolvedAtMs).DefaultIfEmpty(long.MinValue).Max();
        if (lastMs != long.MinValue && nowMs <= lastMs + PauseMs)
        {
            return;
        }

        var isNeeded = group.ExpressionReaders.Keys.Any(expression => !group.Expressions.ContainsKey(expression))
            || known.Any(resolved => resolved.Version < topics.NamesVersion) || nowMs > lastMs + refreshIntervalMs;
        if (isNeeded)
        {
            isUnderWay = true;
            effects.Start(new ResolveExpressions([.. group.ExpressionReaders.Keys], mayDescribe));
        }
    }

    /// <summary>Records what was found.</summary>
    /// <returns>Whether members subscribe to other topics now.</returns>
    public bool Take(GroupDraft<ConsumerGroupLog> draft, ExpressionsResolved found, long nowMs)
    {
        isUnderWay = false;
        var isChanged = false;
        foreach (var (expression, names) in found.Topics)
        {
            if (draft.State.ExpressionReaders.ContainsKey(expression))
            {
                isChanged |= !names.SequenceEqual(draft.State.Expressions.GetValueOrDefault(expression)?.Topics ?? []);
                draft.Add(new ConsumerGroupRecord.Expression(groupId, expression, new ResolvedExpression(names, found.Version, nowMs)));
            }
        }

        return isChanged;
    }
}
