using System.Collections.Concurrent;
using ActorBroker.Model;
using ActorBroker.Tiering.Format;

namespace ActorBroker.Tiering.Copying;

/// <summary>Runs a <see cref="PartitionCopier"/> for each tiered partition that this node leads.</summary>
internal sealed class RemoteLogManager
{
    /// <summary>Limits the load on the controller when many partitions expire together.</summary>
    private const int MaxConcurrentCleanups = 32;

    private readonly TieringContext context;
    private readonly ConcurrentDictionary<(TopicIdPartition, LeaderEpoch), (PartitionCopier Copier, Task Task)> running = new();

    public RemoteLogManager(TieringContext context)
    {
        this.context = context;
        context.Metrics.DeclareGauge("RemoteCopyLagBytes", "Bytes that are due for upload to the remote store",
            () => running.Values.Select(static entry => (entry.Copier.Name.Topic, entry.Copier.LagBytes)));
        context.Metrics.DeclareGauge("RemoteCopyLagSegments", "Segments that are due for upload to the remote store",
            () => running.Values.Select(static entry => (entry.Copier.Name.Topic, entry.Copier.LagSegments)));
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        using var uploads = new SemaphoreSlim(context.Options.MaxConcurrentCopies);
        using var cleanups = new SemaphoreSlim(MaxConcurrentCleanups);
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            while (true)
            {
                StartCopiers(uploads, cleanups, stopping.Token);
                await Task.Delay(TimeSpan.FromMilliseconds(context.Options.TaskIntervalMs), context.Time, cancellation)
                    .ConfigureAwait(false);
            }
        }
        finally
        {
            await stopping.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(running.Values.Select(static entry => entry.Task)).ConfigureAwait(false);
        }
    }

    private void StartCopiers(SemaphoreSlim uploads, SemaphoreSlim cleanups, CancellationToken stopping)
    {
        foreach (var ended in running.Where(static entry => entry.Value.Task.IsCompleted))
        {
            running.TryRemove(ended);
        }

        var image = context.Cluster.Image;
        if (image.TieringProblem is not null)
        {
            return;
        }

        foreach (var replica in context.Partitions.All.Where(static replica => replica.IsServing))
        {
            var (id, epoch) = (new TopicIdPartition(replica.TopicId, replica.Id.Partition), replica.LeaderEpoch);
            if (PartitionCopier.IsTiered(replica, image.RemoteLogOf(id)) && !running.ContainsKey((id, epoch)))
            {
                var copier = new PartitionCopier(context, new TopicKey(replica.RemoteName, id.TopicId), id.Partition, epoch);
                running[(id, epoch)] = (copier, copier.RunAsync(uploads, cleanups, stopping));
            }
        }
    }
}
