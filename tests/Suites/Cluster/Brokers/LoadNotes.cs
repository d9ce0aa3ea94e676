using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Faults.Histories;
using ActorBroker.Faults.Machine;

namespace ActorBroker.Faults.Brokers;

/// <summary>What all clients of one load share, whatever they do.</summary>
internal abstract class LoadNotes
{
    private readonly ConcurrentQueue<string> failures = new();
    private volatile bool isDraining;

    public abstract LoadTopics Topics { get; }

    public abstract LoadHistory History { get; }

    /// <summary>Set when nothing new is written any more: from then on readers read to the end, without detours.</summary>
    public bool IsDraining
    {
        get => isDraining;
        set => isDraining = value;
    }

    /// <summary>Whether a client was without an answer for as long as it tries.</summary>
    public bool HasGivenUp { get; private set; }

    /// <summary>What clients were refused, and how often.</summary>
    public ConcurrentDictionary<string, int> Refusals { get; } = new();

    public static long NowUs => SharedClock.NowUs;

    /// <summary>Counts an error that a client was left with. One that it could try again came after all the time that it has for that: it is shown, with when it was.</summary>
    public void Refused(string whom, KafkaException problem)
    {
        Count(whom, problem);
        if (problem.IsRetriable)
        {
            HasGivenUp = true;
            Console.WriteLine($"cluster  {DateTime.UtcNow:HH:mm:ss} UTC  {whom} gave up: {problem.Message}");
        }
    }

    /// <summary>Counts an error that is to be expected under faults.</summary>
    public void Count(string whom, KafkaException problem) => Refusals.AddOrUpdate($"{whom}: {problem.Error}", 1, static (_, count) => count + 1);

    /// <summary>Runs a client. One that throws what it does not promise to throw ends, and the load with it.</summary>
    public async Task RunAsync(Func<CancellationToken, Task> runAsync, CancellationToken stopping)
    {
        await Task.Yield();
        try
        {
            await runAsync(stopping);
        }
        catch (Exception error)
        {
            failures.Enqueue(error.ToString());
        }
    }

    /// <exception cref="FaultException">A client failed in a way that no fault excuses.</exception>
    public void CheckFailures()
    {
        if (failures.TryPeek(out var failure))
        {
            throw new FaultException($"a client failed: {failure}");
        }
    }

    /// <summary>One place of a group: one member after the other stays for a while, the last one to the end.</summary>
    public Func<CancellationToken, Task> Place(Func<CancellationToken, Task> liveAsync, Random random)
    {
        var chance = new Random(random.Next());
        return stopping => TakeTurnsAsync(liveAsync, chance, stopping);
    }

    protected static T Choose<T>(Random random, params T[] values) => values[random.Next(values.Length)];

    private async Task TakeTurnsAsync(Func<CancellationToken, Task> liveAsync, Random random, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            using var leaving = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            if (!IsDraining)
            {
                leaving.CancelAfter(random.Next(5_000, 40_000));
            }

            try
            {
                await liveAsync(leaving.Token);
            }
            catch (KafkaException problem)
            {
                Refused("member", problem);
            }

            if (!IsDraining)
            {
                await Task.Delay(random.Next(2_000), CancellationToken.None);
            }
        }
    }
}
