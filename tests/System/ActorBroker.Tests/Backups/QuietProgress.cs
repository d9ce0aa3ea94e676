using ActorBroker.Backup;

namespace ActorBroker.Tests.Backups;

/// <summary>Runs the phases of a backup or restore without reporting them.</summary>
/// <param name="beforePhase">Lets a test change the cluster between two phases.</param>
internal sealed class QuietProgress(Func<Task>? beforePhase = null) : ITransferProgress
{
    public async Task RunAsync<T>(
        (string Name, long Total, string Unit) next, IEnumerable<T> partitions, Func<T, CancellationToken, ValueTask> process,
        CancellationToken cancellation)
    {
        await (beforePhase?.Invoke() ?? Task.CompletedTask);
        await Parallel.ForEachAsync(partitions, cancellation, process);
    }

    public void Advance(long amount)
    {
    }

    public void Warn(string warning)
    {
    }
}
