using ActorBroker.Client;
using ActorBroker.Model.Inventories;

namespace ActorBroker.Services.Runtime.State;

/// <summary>Records the owners of a service's topics that an earlier release, a link or a restore has created without them.</summary>
internal sealed class TopicAdoption(ServiceContext context)
{
    private const int MaxTopicsInRequest = 500;

    /// <summary>A controller of an earlier release rejects owners for as long as an upgrade takes.</summary>
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromSeconds(5);

    private Task running = Task.CompletedTask;

    /// <summary>Starts to claim the topics with a missing or wrong owner. Call it periodically, and not concurrently.</summary>
    /// <returns>Whether all of the topics have their owners.</returns>
    public bool Claim(IEnumerable<(string Topic, TopicOwner Owner)> topics)
    {
        if (!running.IsCompleted)
        {
            return false;
        }

        var wrong = topics.Where(one => context.Node.OwnerOf(one.Topic) != one.Owner).ToList();
        running = ClaimAsync(wrong.FindAll(one => context.FindTopic(one.Topic) is not null));
        return wrong is [];
    }

    private async Task ClaimAsync(List<(string Topic, TopicOwner Owner)> topics)
    {
        foreach (var chunk in topics.Chunk(MaxTopicsInRequest))
        {
            var changes = chunk.ToDictionary(
                static one => ConfigResource.Topic(one.Topic),
                static IReadOnlyList<ConfigChange> (one) => [new(TopicOwner.Setting, ConfigOperation.Set, one.Owner.Text)]);
            var request = context.Self.Admin.AlterConfigsAsync(changes, cancellation: context.Stopping);
            await ((Task)request).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!request.IsCompletedSuccessfully || !(await request.ConfigureAwait(false)).Any(static result => result.Succeeded))
            {
                await Task.Delay(RetryBackoff, context.Time, context.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return;
            }
        }
    }
}
