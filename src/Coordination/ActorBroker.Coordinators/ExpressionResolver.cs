using System.Collections.Immutable;
using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Metadata;
using Akka.Actor;

namespace ActorBroker.Coordinators;

/// <summary>Finds the topics that regular expressions of groups stand for, on threads that no group waits for.</summary>
internal sealed class ExpressionResolver(ClusterState cluster)
{
    /// <param name="group">Who hears of it.</param>
    public void Start(ResolveExpressions task, IActorRef group)
    {
        var image = cluster.Image;
        Task.Run(() => Resolve(task, image)).PipeTo(
            group, ActorRefs.NoSender, static found => found, _ => new ExpressionsResolved(ImmutableDictionary<string, ImmutableArray<string>>.Empty, image.Version));
    }

    private static ExpressionsResolved Resolve(ResolveExpressions task, ClusterImage image)
    {
        var found = new Dictionary<string, ImmutableArray<string>>();
        foreach (var text in task.Expressions)
        {
            if (TopicExpression.Parse(text, out _) is { } expression)
            {
                found[text] = [.. image.VisibleTopics.Select(static topic => topic.Name)
                    .Where(topic => expression.Matches(topic) && (task.MayDescribe?.Invoke(topic) ?? true)).Order(StringComparer.Ordinal)];
            }
        }

        return new ExpressionsResolved(found, image.Version);
    }
}
