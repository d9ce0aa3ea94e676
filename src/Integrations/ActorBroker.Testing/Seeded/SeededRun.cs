using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Testing.Seeded;

namespace ActorBroker.Testing;

/// <summary>
/// A test whose order a seed decides. Its clients speak to a node of this process without sockets, one word at a time; which is next, and which requests or answers are lost, follows from the seed, so that a
/// failure comes again with its seed. One at a time in a process, and nothing beside it: it waits until nothing else goes on.
/// </summary>
public sealed class SeededRun : IDisposable
{
    /// <summary>Longer than any test, and the longest session that brokers allow: nothing of what clients do may depend on how fast the machine is.</summary>
    private const int NeverMs = 1_800_000;

    private const string SeedLine = "seed ";
    private const string RateLine = "fault rate ";

    private readonly SeededNetwork network;

    private SeededRun(int seed, TestKafka kafka, double faultRate)
    {
        (Seed, Kafka) = (seed, kafka);
        network = new SeededNetwork(seed, faultRate, kafka.Nodes[0].Connect, request => string.Join(", ", RequestTopics.Of(request, kafka.Nodes[0].Image)));
    }

    public int Seed { get; }

    /// <summary>The cluster, of one node. What it is asked directly goes by sockets, and does not appear in the trace.</summary>
    public TestKafka Kafka { get; }

    /// <summary>What clients said and heard until now.</summary>
    public IReadOnlyList<string> Trace => network.Trace;

    /// <summary>Runs a test.</summary>
    /// <param name="seed">The one to repeat; null for any.</param>
    /// <param name="faultRate">Which part of the requests is lost, itself or its answer, with its connection: from 0 to 1.</param>
    /// <returns>The trace: the same each time for the same test and seed.</returns>
    /// <exception cref="SeededRunException">The test failed; the message has the seed, what was lost, and where the trace is.</exception>
    public static async Task<IReadOnlyList<string>> RunAsync(Func<SeededRun, Task> test, int? seed = null, double faultRate = 0, Action<TestKafkaOptions>? configure = null)
    {
        await using var kafka = await TestKafka.StartAsync(options =>
        {
            configure?.Invoke(options);
            if (options is not { Brokers: 1, Tls: false, Users.Count: 0 })
            {
                throw new ArgumentException("a run by a seed has one node, without TLS and users", nameof(configure));
            }
        }).ConfigureAwait(false);
        await FindCoordinatorsAsync(kafka).ConfigureAwait(false);
        var run = new SeededRun(seed ?? Random.Shared.Next(), kafka, faultRate);
        try
        {
            await test(run).ConfigureAwait(false);
            await run.network.FinishAsync().ConfigureAwait(false);
            return run.Trace;
        }
        catch (Exception problem)
        {
            throw new SeededRunException(run.Seed, run.Write(faultRate), run.Trace, problem);
        }
        finally
        {
            run.Dispose();
        }
    }

    /// <summary>Runs a test as a trace says that it was run.</summary>
    /// <param name="trace">The file that <see cref="SeededRunException.TraceFile"/> names.</param>
    /// <inheritdoc cref="RunAsync"/>
    public static Task<IReadOnlyList<string>> ReplayAsync(string trace, Func<SeededRun, Task> test, Action<TestKafkaOptions>? configure = null)
    {
        var lines = File.ReadLines(trace).Take(2).ToArray();
        return lines is [var first, var second] && first.StartsWith(SeedLine, StringComparison.Ordinal) && second.StartsWith(RateLine, StringComparison.Ordinal)
            ? RunAsync(test, int.Parse(first[SeedLine.Length..], CultureInfo.InvariantCulture), double.Parse(second[RateLine.Length..], CultureInfo.InvariantCulture), configure)
            : throw new ArgumentException($"{trace} is no trace of a run: it does not begin with its seed and the rate of its faults", nameof(trace));
    }

    /// <summary>A producer whose words go by the seed.</summary>
    /// <param name="name">Its client id, one for each client of the run.</param>
    public KafkaProducer Producer(string name, string? transactionalId = null) => new(new ProducerOptions
    {
        BootstrapServers = Kafka.BootstrapServers, ClientId = name, Connect = ConnectAs(name), Random = new SharedRandom(Seed), TransactionalId = transactionalId, LingerMs = 0,
        RetryBackoffMs = 0, RetryBackoffMaxMs = 0, ReconnectBackoffMs = 0, ReconnectBackoffMaxMs = 0,
    });

    /// <summary>A consumer whose words go by the seed. It commits when it is told to, and reads from the beginning.</summary>
    /// <inheritdoc cref="Producer"/>
    public KafkaConsumer Consumer(string name, string? groupId = null, bool readCommitted = false) => new(new ConsumerOptions
    {
        BootstrapServers = Kafka.BootstrapServers, ClientId = name, Connect = ConnectAs(name), Random = new SharedRandom(Seed), GroupId = groupId, ReadCommitted = readCommitted, EnableAutoCommit = false,
        AutoOffsetReset = AutoOffsetReset.Earliest, FetchMaxWaitMs = NeverMs, SessionTimeoutMs = NeverMs, HeartbeatIntervalMs = NeverMs / 2,
        RetryBackoffMs = 0, RetryBackoffMaxMs = 0, ReconnectBackoffMs = 0, ReconnectBackoffMaxMs = 0,
    });

    /// <summary>Ends all connections. <see cref="RunAsync"/> does it.</summary>
    public void Dispose() => network.Dispose();

    /// <summary>Has the coordinators of groups and transactions ready, since how often clients ask for one that is not yet depends on the machine.</summary>
    private static async Task FindCoordinatorsAsync(TestKafka kafka)
    {
        const string nobody = "nobody";
        await kafka.GroupAsync(nobody).ConfigureAwait(false);
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers, ClientId = FaultTable.OwnClientId, TransactionalId = nobody });
        await producer.InitTransactionsAsync().ConfigureAwait(false);
    }

    private Func<string, int, CancellationToken, ValueTask<Stream>> ConnectAs(string client) => (_, _, _) => ValueTask.FromResult(network.Connect(client));

    private string Write(double faultRate)
    {
        var path = Path.Combine(Path.GetTempPath(), string.Create(CultureInfo.InvariantCulture, $"actorbroker-seed-{Seed}.trace"));
        File.WriteAllLines(path, [SeedLine + Seed.ToString(CultureInfo.InvariantCulture), RateLine + faultRate.ToString("R", CultureInfo.InvariantCulture), .. Trace]);
        return path;
    }

    /// <summary>A seed for several threads.</summary>
    private sealed class SharedRandom(int seed) : Random(seed)
    {
        private readonly Lock gate = new();

        public override int Next(int maxValue)
        {
            lock (gate)
            {
                return base.Next(maxValue);
            }
        }

        public override int Next(int minValue, int maxValue)
        {
            lock (gate)
            {
                return base.Next(minValue, maxValue);
            }
        }

        public override double NextDouble()
        {
            lock (gate)
            {
                return base.NextDouble();
            }
        }
    }
}
