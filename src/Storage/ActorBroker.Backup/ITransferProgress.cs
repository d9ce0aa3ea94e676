namespace ActorBroker.Backup;

/// <summary>Runs the phases of a backup or restore, and reports their progress and warnings. Implementations are thread-safe.</summary>
internal interface ITransferProgress
{
    /// <summary>Starts a phase that processes a few partitions at a time, which bounds memory use.</summary>
    Task RunAsync<T>(
        (string Name, long Total, string Unit) next, IEnumerable<T> partitions, Func<T, CancellationToken, ValueTask> process,
        CancellationToken cancellation);

    /// <summary>Adds to the completed part of the current phase's total.</summary>
    void Advance(long amount);

    void Warn(string warning);
}
