using ActorBroker.Model;
using ActorBroker.ObjectStorage;
using ActorBroker.Tiering.Format;

namespace ActorBroker.Tiering.Copying;

/// <summary>Carries out the <see cref="DeletionSchedule"/> of this node.</summary>
internal sealed class RemoteDeleter(TieringContext context)
{
    private readonly DeletionSchedule schedule = new(context.Self, context.Options.DeleteGraceMs, context.Options.TaskIntervalMs);
    private readonly Lock gate = new();
    private int failures;

    private MonotonicTime Now => MonotonicTime.Of(context.Time);

    public async Task RunAsync(CancellationToken cancellation)
    {
        var limits = new ParallelOptions { MaxDegreeOfParallelism = context.Options.MaxConcurrentCopies, CancellationToken = cancellation };
        while (true)
        {
            var before = failures;
            var due = schedule.FindDue(context.Cluster.Image, Now, context.Time.GetUtcNow().ToUnixTimeMilliseconds());
            await Parallel.ForEachAsync(due, limits, DeleteAsync).ConfigureAwait(false);
            failures = failures == before ? 0 : failures;
            await Task.Delay(TimeSpan.FromMilliseconds(context.Options.TaskIntervalMs), context.Time, cancellation).ConfigureAwait(false);
        }
    }

    private async ValueTask DeleteAsync(RemoteDeletion deletion, CancellationToken cancellation)
    {
        try
        {
            await DeleteObjectsAsync(deletion, cancellation).ConfigureAwait(false);
            lock (gate)
            {
                schedule.OnDeleted(deletion, Now);
            }

            if (deletion.IsFinal)
            {
                await context.TryChangeCatalogAsync(deletion.ToCommand(), cancellation).ConfigureAwait(false);
            }
        }
        catch (Exception error) when (error is ObjectStoreException or InvalidOperationException)
        {
            if (int.IsPow2(Interlocked.Increment(ref failures)))
            {
                CopyTrace.DeletionFailed(context.Log, deletion.Topic.Name, error.Message);
            }
        }
    }

    private async Task DeleteObjectsAsync(RemoteDeletion deletion, CancellationToken cancellation)
    {
        var topic = new TopicKey(deletion.Topic.Name, deletion.Topic.Id);
        if (deletion.Partition is not { } partition)
        {
            await context.Archive.DeleteTopicAsync(topic, cancellation).ConfigureAwait(false);
            return;
        }

        foreach (var segment in deletion.Segments)
        {
            await context.Archive.DeleteAsync(new(topic, partition, segment.BaseOffset, segment.Id), cancellation).ConfigureAwait(false);
        }
    }
}
