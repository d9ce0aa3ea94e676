namespace ActorBroker.QueueSimulation;

/// <summary>The clock, the random source and the events of one seed.</summary>
/// <remarks>The thread pool has one thread, and runs out of work between two events, so time passes only while everything waits.</remarks>
internal sealed class Timeline(int seed, bool isTraced)
{
    private readonly PriorityQueue<Action, (long AtMs, long Order)> events = new();
    private long order;

    public int Seed => seed;

    public Random Random { get; } = new(seed);

    public long NowMs { get; private set; }

    public bool IsTraced => isTraced;

    /// <summary>Gets the first broken promise.</summary>
    public string? Violation { get; private set; }

    public bool Chance(double probability) => Random.NextDouble() < probability;

    public T Pick<T>(params IReadOnlyList<T> items) => items[Random.Next(items.Count)];

    /// <summary>Returns a delay that is usually short. It does not depend on the order in which hash tables make nodes ask.</summary>
    public int Latency(int source)
    {
        var mixed = (ulong)((((seed * 1_000_003L) + NowMs) * 8191) + source) * 0x9E3779B97F4A7C15;
        mixed = ((mixed ^ (mixed >> 32)) * 0xD6E8FEB86659FD93) >> 32;
        return 1 + (int)(mixed / 50 % (mixed % 50 == 0 ? 150UL : 6));
    }

    public void After(long delayMs, Action action) => events.Enqueue(action, (NowMs + delayMs, order++));

    public Task DelayAsync(long delayMs)
    {
        var done = new TaskCompletionSource();
        After(delayMs, done.SetResult);
        return done.Task;
    }

    public void Trace(string text)
    {
        if (isTraced)
        {
            Console.WriteLine($"{NowMs,6} {text}");
        }
    }

    public void Fail(string violation) => Violation ??= $"at {NowMs} ms, {violation}";

    /// <summary>Makes the failure of background work a violation.</summary>
    public void Watch(Task work) =>
        work.ContinueWith(failed => Fail($"{failed.Exception!.InnerException}"), TaskContinuationOptions.OnlyOnFaulted);

    public async Task RunUntilAsync(Task script)
    {
        Watch(script);
        while (true)
        {
            while (ThreadPool.PendingWorkItemCount > 0)
            {
                await Task.Yield();
            }

            if (script.IsCompleted || Violation is not null)
            {
                return;
            }

            events.TryDequeue(out var next, out var due);
            NowMs = due.AtMs;
            next!();
        }
    }
}
