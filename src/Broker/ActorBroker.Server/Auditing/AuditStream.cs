using System.Diagnostics.Metrics;
using System.Threading.Channels;
using ActorBroker.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Auditing;

/// <summary>Where lines of the audit are kept.</summary>
public interface IAuditTarget
{
    /// <summary>For people.</summary>
    string Name { get; }

    /// <summary>Keeps the lines, all or none.</summary>
    /// <returns>What was in the way; null when they are kept.</returns>
    /// <exception cref="IOException">They could not be written.</exception>
    Task<string?> WriteAsync(IReadOnlyList<byte[]> lines);
}

/// <summary>Lines on their way to one target. Who writes never waits: what the target does not take in time is dropped and counted, and the target gets a line that says so.</summary>
public sealed class AuditStream : IAsyncDisposable
{
    public const string MeterName = "ActorBroker.Audit";

    private const int MostLinesAtOnce = 500;
    private const int MostBytesAtOnce = 256 * 1024;

    /// <summary>Tries before lines are given up; between them is <see cref="Pause"/>.</summary>
    private const int Tries = 20;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(2);

    private readonly IAuditTarget target;
    private readonly NodeId node;
    private readonly ILogger logger;
    private readonly TimeProvider time;
    private readonly Channel<byte[]> waiting;
    private readonly CancellationTokenSource ending = new();
    private readonly Meter meter = new(MeterName);
    private readonly Counter<long> droppedLines;
    private readonly Task writing;
    private long untold;
    private long dropped;
    private string? problem;

    /// <param name="capacity">Lines that may wait.</param>
    public AuditStream(IAuditTarget target, NodeId node, int capacity, ILogger logger, TimeProvider time)
    {
        (this.target, this.node, this.logger, this.time) = (target, node, logger, time);
        waiting = Channel.CreateBounded<byte[]>(new BoundedChannelOptions(capacity) { SingleReader = true });
        droppedLines = meter.CreateCounter<long>("actorbroker.audit.dropped", "{line}",
            "Audit lines dropped because the audit target did not accept them in time");
        writing = Task.Run(WriteAllAsync);
    }

    /// <summary>Lines that did not reach the target and never will.</summary>
    public long Dropped => Volatile.Read(ref dropped);

    /// <summary>Gets whether routine maintenance is left out, which would push users' changes out of a bounded target.</summary>
    internal bool OmitsHousekeeping { get; init; }

    /// <summary>Sends a line on its way; never waits.</summary>
    public void Write(byte[] line)
    {
        if (!waiting.Writer.TryWrite(line))
        {
            Drop(1);
        }
    }

    /// <summary>Writes what waits, as far as a few seconds allow.</summary>
    public async ValueTask DisposeAsync()
    {
        waiting.Writer.TryComplete();
        ending.CancelAfter(EndTimeout);
        await writing.WaitAsync(2 * EndTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        meter.Dispose();
        if (writing.IsCompleted)
        {
            ending.Dispose();
        }
    }

    private async Task WriteAllAsync()
    {
        var lines = new List<byte[]>();
        while (await waiting.Reader.WaitToReadAsync().ConfigureAwait(false) && !ending.IsCancellationRequested)
        {
            lines.Clear();
            var missing = Interlocked.Exchange(ref untold, 0);
            if (missing > 0)
            {
                lines.Add(AuditLine.OfDropped(node, time.GetUtcNow(), missing));
                AuditTrace.Dropped(logger, target.Name, missing);
            }

            for (var bytes = 0; lines.Count < MostLinesAtOnce && bytes < MostBytesAtOnce && waiting.Reader.TryRead(out var line); bytes += line.Length)
            {
                lines.Add(line);
            }

            if (!await TryWriteAsync(lines).ConfigureAwait(false))
            {
                Drop(lines.Count - (missing > 0 ? 1 : 0));
                Interlocked.Add(ref untold, missing);
            }
        }
    }

    private async Task<bool> TryWriteAsync(List<byte[]> lines)
    {
        for (var left = Tries; ; left--)
        {
            string? found;
            try
            {
                found = await target.WriteAsync(lines).ConfigureAwait(false);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                found = e.Message;
            }

            if (found is not null && found != problem)
            {
                AuditTrace.Failed(logger, target.Name, found);
            }

            problem = found;
            if (found is null || left == 0 || ending.IsCancellationRequested)
            {
                return found is null;
            }

            await Task.Delay(Pause, time, ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void Drop(long count)
    {
        Interlocked.Add(ref dropped, count);
        Interlocked.Add(ref untold, count);
        droppedLines.Add(count);
    }
}
