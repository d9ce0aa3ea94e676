namespace ActorBroker.Mqtt.Simulation;

/// <summary>The clock, the random source and the event queue of one run.</summary>
internal sealed class SimulatedTime(int seed) : TimeProvider
{
    private readonly PriorityQueue<Action, (long AtMs, long Order)> events = new();
    private long order;

    public Random Random { get; } = new(seed);

    public long Ms { get; private set; }

    public override long TimestampFrequency => 1000;

    public override long GetTimestamp() => Ms;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(1_800_000_000_000 + Ms);

    public bool Chance(double probability) => Random.NextDouble() < probability;

    public T Pick<T>(IReadOnlyList<T> items) => items[Random.Next(items.Count)];

    /// <summary>Returns a delay that is usually short, and sometimes long.</summary>
    public int Latency() => Random.Next(Chance(0.02) ? 150 : 6);

    public void After(long delayMs, Action action) => events.Enqueue(action, (Ms + delayMs, order++));

    public void RunFor(long durationMs)
    {
        var endMs = Ms + durationMs;
        while (events.TryPeek(out _, out var next) && next.AtMs <= endMs)
        {
            Ms = next.AtMs;
            events.Dequeue()();
        }

        Ms = endMs;
    }
}

/// <summary>Delivers in order, with random delays.</summary>
internal sealed class SimulatedWire(SimulatedTime time)
{
    private long lastMs;

    /// <summary>Gets or sets whether everything is lost from now on, including what is on its way.</summary>
    public bool IsCut { get; set; }

    public void Send(Action arrive)
    {
        lastMs = Math.Max(lastMs, time.Ms + time.Latency());
        time.After(lastMs - time.Ms, () =>
        {
            if (!IsCut)
            {
                arrive();
            }
        });
    }
}
