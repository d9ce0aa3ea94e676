using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace ActorBroker.Testing.Seeded;

/// <summary>
/// Finds the moments in which nothing goes on in this process: no work waits for the thread pool, and all threads but the one that asks sleep and have not run between two looks. On Linux threads are looked at
/// in <c>/proc/self/task</c>; elsewhere the pool must have no work and as many idle threads all the time.
/// </summary>
internal sealed class Stillness
{
    private const string Tasks = "/proc/self/task";
    private const string StateField = "State:";
    private const string SwitchesField = "ctxt_switches:";

    /// <summary>
    /// The runtime's, as the system cuts their names. They count only while the pool has work: a worker may then sleep on a lock of the compiler, which itself waits for a processor.
    /// </summary>
    private static readonly HashSet<string> Bystanders = [".NET TP Worker", ".NET Tiered Com", ".NET TP Gate"];

    /// <summary>They wake to look at the time. When something is due, other threads run.</summary>
    private static readonly HashSet<string> Clocks = [".NET Timer", "akka-scheduler"];

    /// <summary>Clients and nodes wait for a millisecond where they would otherwise try again at once; that is no rest.</summary>
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(2);

    /// <summary>Workers of the pool that are busy when nothing goes on: a test runner has some that wait for ever. The fewest that were seen, since others may have waited for a moment; -1 before that is known.</summary>
    private static int restingWorkers = -1;

    private readonly byte[] buffer = new byte[4096];

    /// <summary>Returns in such a moment.</summary>
    public void Await(CancellationToken cancellation)
    {
        var (before, tick, since) = (-1L, 0L, 0L);
        while (!cancellation.IsCancellationRequested)
        {
            var now = ThreadPool.PendingWorkItemCount > 0 ? -1 : OperatingSystem.IsLinux() ? LookAtThreads() : LookAtPool();
            if (now < 0 || now != before)
            {
                (before, tick, since) = (now, Environment.TickCount64, 0);
                Thread.Sleep(0);
            }
            else if (since == 0)
            {
                // Timers go by a clock that moves in steps of up to 16 ms. A pause of a millisecond ends after the next one.
                since = Environment.TickCount64 > tick ? Stopwatch.GetTimestamp() : 0;
                Thread.Sleep(1);
            }
            else if (Stopwatch.GetElapsedTime(since) > ShortestPause)
            {
                restingWorkers = restingWorkers < 0 ? BusyWorkers : Math.Min(restingWorkers, BusyWorkers);
                return;
            }
            else
            {
                Thread.Sleep(1);
            }
        }
    }

    private static int BusyWorkers
    {
        get
        {
            ThreadPool.GetMaxThreads(out var most, out _);
            ThreadPool.GetAvailableThreads(out var idle, out _);
            return most - idle;
        }
    }

    private static long LookAtPool() => BusyWorkers + ThreadPool.CompletedWorkItemCount;

    /// <summary>How often the other threads were given the processor so far, with who they are; -1 when one of them has it or waits for it.</summary>
    private long LookAtThreads()
    {
        var own = Path.GetFileName(File.ResolveLinkTarget("/proc/thread-self", returnFinalTarget: false)?.FullName ?? "");
        var sum = ThreadPool.CompletedWorkItemCount;

        // A worker without work goes on looking for some, which takes long on a busy machine: the pool knows better than its threads.
        var poolRests = BusyWorkers is var busy && (busy == 0 || busy <= restingWorkers);
        foreach (var task in Directory.EnumerateDirectories(Tasks))
        {
            if (Path.GetFileName(task) is var id && id == own)
            {
                continue;
            }

            if (Read($"{task}/status") is not { } status)
            {
                return -1; // it has ended just now
            }

            var name = status[(status.IndexOf('\t') + 1)..status.IndexOf('\n')];
            if (poolRests && Bystanders.Contains(name))
            {
                continue;
            }

            if (status[status.IndexOf(StateField, StringComparison.Ordinal)..][StateField.Length..].TrimStart()[0] is 'R' or 'D')
            {
                return -1;
            }

            sum = unchecked((sum * 31) + long.Parse(id, CultureInfo.InvariantCulture));
            for (var at = Clocks.Contains(name) ? -1 : status.IndexOf(SwitchesField, StringComparison.Ordinal); at >= 0; at = status.IndexOf(SwitchesField, at + 1, StringComparison.Ordinal))
            {
                var end = status.IndexOf('\n', at);
                sum += long.Parse(status.AsSpan(at + SwitchesField.Length, end - at - SwitchesField.Length), NumberStyles.AllowLeadingWhite, CultureInfo.InvariantCulture);
            }
        }

        return sum & long.MaxValue;
    }

    private string? Read(string path)
    {
        try
        {
            using var file = File.OpenHandle(path);
            return RandomAccess.Read(file, buffer, 0) is > 0 and var length ? Encoding.ASCII.GetString(buffer, 0, length) : null;
        }
        catch (IOException)
        {
            return null;
        }
    }
}
