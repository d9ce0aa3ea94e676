using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Connect.Runtime;

/// <summary>
/// Keeps a sink subscribed to its topics. A returning static member inherits its old partitions even if the topics have
/// changed, so the first task also forces a rebalance when a partition has no reader.
/// </summary>
internal sealed class SinkSubscription(
    TaskRun run, ConnectorClients clients, KafkaConsumer consumer, ConsumerOptions options, IRebalanceListener listener)
{
    private static readonly Backoff Checks = new(500, 10_000);

    private HashSet<string> topics = [];

    public async Task RunAsync()
    {
        if (run.Setup.Id == 0)
        {
            await clients.Members.RemoveFromAsync(run.Setup.TaskCount, run.Stopping);
        }

        for (var check = 1; ; check++)
        {
            try
            {
                var wanted = await FindTopicsAsync();
                if (!topics.SetEquals(wanted) || (run.Setup.Id == 0 && options.GroupInstanceId is not null && await HasUnreadAsync()))
                {
                    await LeaveAsync(keepsMembership: false);
                    topics = [.. wanted];
                    await (topics.Count > 0 ? consumer.SubscribeAsync(topics, listener, run.Stopping) : Task.CompletedTask);
                }
            }
            catch (KafkaException error) when (error.IsRetriable)
            {
                TaskTrace.Retrying(run.Log, run.Handle.Name, Checks.DelayMs(check), error.Message);
            }

            await Task.Delay(Checks.Delay(check), run.Time, run.Stopping);
        }
    }

    /// <summary>Revokes the partitions, which flushes and commits them.</summary>
    public async Task LeaveAsync(bool keepsMembership)
    {
        if (topics.Count == 0)
        {
            return;
        }

        topics = [];
        await consumer.UnsubscribeAsync(run.Aborting);
        if (!keepsMembership && options.GroupInstanceId is not null)
        {
            await clients.Members.RemoveAsync(run.Setup.Id, consumer.MemberId, run.Aborting);
        }
    }

    private async Task<IReadOnlyList<string>> FindTopicsAsync()
    {
        if (clients.Spec.TopicPattern is not { } pattern)
        {
            return clients.Spec.Sink.Topics;
        }

        var all = await clients.Admin.ListTopicsAsync(cancellation: run.Stopping);
        return [.. all.Select(static topic => topic.Name).Where(name => !run.Runtime.IsWorkerTopic(name) && pattern.IsMatch(name))];
    }

    private async Task<bool> HasUnreadAsync()
    {
        if (topics.Count == 0)
        {
            return false;
        }

        var partitions = (await clients.Admin.DescribeTopicsAsync(topics, run.Stopping))
            .SelectMany(static topic => topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition.Partition)));
        return await clients.Members.DescribeAsync(run.Stopping) is { State: "Stable" } group
            && partitions.Except(group.Members.SelectMany(static member => member.Assignment)).Any();
    }
}
