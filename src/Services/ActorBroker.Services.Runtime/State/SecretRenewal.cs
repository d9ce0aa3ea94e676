using ActorBroker.Client;
using ActorBroker.Model.Security;

namespace ActorBroker.Services.Runtime.State;

/// <summary>Has a service store its secrets again when the cluster's key changes.</summary>
internal static class SecretRenewal
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Runs until it is canceled. Only the leader of the topic acts.</summary>
    /// <param name="renew">Stores the secrets that are not under the active key. It is called after each change or failure.</param>
    public static async Task RunAsync<TState>(
        ServiceContext context, StateTopic<TState> topic, Func<KeyRing, Task> renew, CancellationToken stopping)
        where TState : class, ITopicState<TState>
    {
        var interval = context.Node.Keys.IsEmpty ? Timeout.InfiniteTimeSpan : CheckInterval;
        (LogTerm, long, string?) done = default;
        string? failure = null;
        context.ReportHealth("encryption", () => failure);
        while (true)
        {
            await Task.Delay(interval, context.Time, stopping).ConfigureAwait(false);
            var keys = context.Node.Keys;
            var current = (topic.State.Term, topic.State.Position, keys.ActiveId);
            try
            {
                if (current != done && topic.Locate()?.Leader == context.NodeId)
                {
                    await renew(keys).ConfigureAwait(false);
                    done = current;
                }

                failure = null;
            }
            catch (Exception error) when (error is ServiceException or KafkaException or EncryptionException)
            {
                failure = $"the secrets in {topic.Name} cannot be stored under the cluster's key: {error.Message.TrimEnd('.')}";
            }
        }
    }
}
