using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Testing.Seeded;

namespace ActorBroker.Testing;

/// <summary>
/// A deterministic test run. Its clients exchange messages with an in-process node one at a time, without sockets. The
/// seed determines the message order and which requests or responses are lost, so the same seed reproduces a failure.
/// Do not run anything in parallel with it: the run waits for the process to be idle.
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

    /// <summary>Gets the single-node cluster. Direct calls to it use sockets and do not appear in the trace.</summary>
    public TestKafka Kafka { get; }

    /// <summary>Gets the requests and responses recorded so far.</summary>
    public IReadOnlyList<string> Trace => network.Trace;

    /// <summary>Runs a test.</summary>
    /// <param name="seed">The seed to reproduce; null for a random seed.</param>
    /// <param name="faultRate">
    /// The fraction of requests, from 0 to 1, for which the request or response is lost and the connection is closed.
    /// </param>
    /// <returns>The trace, which is identical for the same test and seed.</returns>
    /// <exception cref="SeededRunException">
    /// The test failed. The message includes the seed, the lost messages and the path of the trace file.
    /// </exception>
    public static async Task<IReadOnlyList<string>> RunAsync(Func<SeededRun, Task> test, int? seed = null, double faultRate = 0, Action<TestKafkaOptions>? configure = null)
    {
        await using var kafka = await TestKafka.StartAsync(options =>
        {
            configure?.Invoke(options);
            if (options is not { Brokers: 1, Tls: false, Users.Count: 0 })
            {
                throw new ArgumentException("A seeded run requires a single node without TLS or users.", nameof(configure));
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
            throw new SeededRunException(run.Seed, run.Write(faultRate), run.Trace, run.network.IsStalled, problem);
        }
        finally
        {
            run.Dispose();
        }
    }

    /// <summary>Reruns a test with the seed and fault rate from a trace file.</summary>
    /// <param name="trace">The path from <see cref="SeededRunException.TraceFile"/>.</param>
    /// <inheritdoc cref="RunAsync"/>
    public static Task<IReadOnlyList<string>> ReplayAsync(string trace, Func<SeededRun, Task> test, Action<TestKafkaOptions>? configure = null)
    {
        var lines = File.ReadLines(trace).Take(2).ToArray();
        return lines is [var first, var second] && first.StartsWith(SeedLine, StringComparison.Ordinal) && second.StartsWith(RateLine, StringComparison.Ordinal)
            ? RunAsync(test, int.Parse(first[SeedLine.Length..], CultureInfo.InvariantCulture), double.Parse(second[RateLine.Length..], CultureInfo.InvariantCulture), configure)
            : throw new ArgumentException(
                $"{trace} is not a valid trace file: it does not start with a seed and a fault rate", nameof(trace));
    }

    /// <summary>Creates a producer whose traffic is scheduled by the seed.</summary>
    /// <param name="name">The client id, which must be unique within the run.</param>
    public KafkaProducer Producer(string name, string? transactionalId = null) => new(new ProducerOptions
    {
        BootstrapServers = Kafka.BootstrapServers, ClientId = name, Connect = ConnectAs(name), Random = new SharedRandom(Seed), TransactionalId = transactionalId, LingerMs = 0,
        RetryBackoffMs = 0, RetryBackoffMaxMs = 0, ReconnectBackoffMs = 0, ReconnectBackoffMaxMs = 0,
    });

    /// <summary>
    /// Creates a consumer whose traffic is scheduled by the seed. It starts at the earliest offset and does not commit
    /// automatically.
    /// </summary>
    /// <inheritdoc cref="Producer"/>
    public KafkaConsumer Consumer(string name, string? groupId = null, bool readCommitted = false) => new(new ConsumerOptions
    {
        BootstrapServers = Kafka.BootstrapServers, ClientId = name, Connect = ConnectAs(name), Random = new SharedRandom(Seed), GroupId = groupId, ReadCommitted = readCommitted, EnableAutoCommit = false,
        AutoOffsetReset = AutoOffsetReset.Earliest, FetchMaxWaitMs = NeverMs, SessionTimeoutMs = NeverMs, HeartbeatIntervalMs = NeverMs / 2,
        RetryBackoffMs = 0, RetryBackoffMaxMs = 0, ReconnectBackoffMs = 0, ReconnectBackoffMaxMs = 0,
    });

    /// <summary>Closes all connections. <see cref="RunAsync"/> calls this method automatically.</summary>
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
