using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.StreamQueues;

/// <summary>Keeps the retention of a stream's topic equal to its arguments and its policy. It runs in the stream's mailbox.</summary>
internal sealed class StreamRetention(HostServices services, QueueMailbox mailbox, QueueDefinition stream)
{
    private const int RetryMs = 1000;

    private object? applied;
    private long retryMs;

    /// <summary>Gets why the last change has failed; null if it has succeeded.</summary>
    public string? Problem { get; private set; }

    public void Update(long nowMs)
    {
        var (isCurrent, state) = (services.Topology.IsCurrent, services.Topology.State);
        if (ReferenceEquals(applied, state.AllPolicies))
        {
            return;
        }

        // An outdated policy could delete messages that the current one keeps.
        if (nowMs < retryMs || !isCurrent)
        {
            mailbox.WakeAt(Math.Max(retryMs, nowMs + RetryMs), nowMs);
            return;
        }

        var wanted = StreamArguments.RetentionOf(stream, Policies.Find(state.AllPolicies, stream));
        var current = services.Context.Node.TopicOverridesOf(stream.Topic!);
        (applied, Problem) = (state.AllPolicies, null);
        if (wanted.Any(setting => current.GetValueOrDefault(setting.Key) != setting.Value))
        {
            retryMs = long.MaxValue;
            AlterAsync(wanted).ContinueWith(done => mailbox.Post(() => OnAltered(done)), TaskScheduler.Default);
        }
    }

    /// <summary>The next update compares the settings again, because a policy may have changed meanwhile.</summary>
    private void OnAltered(Task done)
    {
        (applied, retryMs) = (null, services.NowMs + RetryMs);
        Problem = done.Exception is { } error ? $"the retention of its topic cannot be set: {error.GetBaseException().Message}" : null;
    }

    private async Task AlterAsync(Dictionary<string, string> settings)
    {
        var changes = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [ConfigResource.Topic(stream.Topic!)] =
                [.. settings.Select(static one => new ConfigChange(one.Key, ConfigOperation.Set, one.Value))],
        };
        var results = await services.Context.Self.Admin.AlterConfigsAsync(changes, cancellation: services.Context.Stopping)
            .ConfigureAwait(false);
        results[0].ThrowIfFailed();
    }
}
