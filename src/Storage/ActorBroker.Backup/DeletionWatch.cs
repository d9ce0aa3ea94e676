using ActorBroker.Client;

namespace ActorBroker.Backup;

/// <summary>Ends a backup's work when one of its topics is deleted. The client would retry such a topic until its timeout.</summary>
internal static class DeletionWatch
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>Returns the deleted topics for which the work has ended early; none if it has completed.</summary>
    public static async Task<List<string>> RunAsync(
        KafkaAdmin admin, List<string> topics, Func<CancellationToken, Task> work, CancellationToken cancellation)
    {
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var running = work(abandon.Token);
        List<string> deleted = [];
        for (var isOver = false; !isOver && deleted is [];)
        {
            await running.WaitAsync(Interval, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            isOver = running.IsCompleted;
            deleted = isOver && running.Exception?.InnerException is not KafkaException ? [] : await FindAsync(admin, topics, cancellation);
        }

        await abandon.CancelAsync();
        await running.ConfigureAwait(deleted is [] ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.SuppressThrowing);
        return running.IsCompletedSuccessfully ? [] : deleted;
    }

    private static async Task<List<string>> FindAsync(KafkaAdmin admin, List<string> topics, CancellationToken cancellation)
    {
        // If the cluster does not respond, the work reports that.
        var listing = admin.DescribeTopicsAsync(topics, cancellation).WaitAsync(Interval, cancellation);
        await ((Task)listing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var described = listing.IsCompletedSuccessfully ? await listing : [];
        return [.. from topic in described where topic.Error == Protocol.ErrorCode.UnknownTopicOrPartition select topic.Name];
    }
}
