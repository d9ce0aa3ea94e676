using ActorBroker.Backup;

namespace ActorBroker.Cli.Backups;

/// <summary>Reports the progress and warnings of a backup or restore on standard error. Thread-safe.</summary>
internal sealed class TransferProgress(CommandContext context) : ITransferProgress, IDisposable
{
    private readonly Lock gate = new();
    private (string Name, long Total, string Unit) phase = ("", 0, "");
    private long done;
    private long shownAtMs;

    public List<string> Warnings { get; } = [];

    public async Task RunAsync<T>(
        (string Name, long Total, string Unit) next, IEnumerable<T> partitions, Func<T, CancellationToken, ValueTask> process,
        CancellationToken cancellation)
    {
        (phase, done, shownAtMs) = (next, 0, Environment.TickCount64);
        await Parallel.ForEachAsync(
            partitions, new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = cancellation }, process);
        Show();
        context.EndProgress();
    }

    public void Advance(long amount)
    {
        lock (gate)
        {
            done += amount;
            if (Environment.TickCount64 - shownAtMs >= (context.IsTerminal ? 200 : 2000))
            {
                Show();
            }
        }
    }

    public void Warn(string warning)
    {
        lock (gate)
        {
            Warnings.Add(warning);
            context.EndProgress();
            context.Warn(warning);
        }
    }

    public void Dispose() => context.EndProgress();

    private void Show()
    {
        shownAtMs = Environment.TickCount64;
        if (Math.Max(done, phase.Total) is > 0 and var total)
        {
            context.Progress(FormattableString.Invariant($"{phase.Name}: {done:N0} of {total:N0} {phase.Unit} ({done * 100 / total}%)"));
        }
    }
}
