using System.Diagnostics;
using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Testing;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Benchmarks;

/// <summary>
/// The verb <c>testing</c>: what clusters of <c>ActorBroker.Testing</c> cost a test. With <c>growth</c> what is left of 1,000 of them; with <c>seeds</c> whether 1,000 runs of a test by one seed are the same; with <c>log</c> what three nodes say while they start, with milliseconds.
/// </summary>
internal static class TestingBenchmark
{
    private const int Rounds = 21;
    private const int Together = 10;
    private const int Lives = 1_000;
    private const double Mebi = 1 << 20;

    /// <summary>
    /// The runtime's setting for compiling again what runs often. It does so for the first 600 clusters or so, which takes memory for the code and for the compiler, and files of rooms that the code mentions: nothing of that is left by clusters,
    /// and all would hide what is.
    /// </summary>
    private const string CompileOnce = "DOTNET_TieredCompilation";

    public static int Run(string[] parts)
    {
        switch (parts.FirstOrDefault())
        {
            case "growth":
                return Environment.GetEnvironmentVariable(CompileOnce) == "0" ? Grow() : GrowInProcessOfItsOwn();
            case "log":
                Log();
                return 0;
            case "seeds":
                return parts is [_, var runs] ? SeededRuns.RunPart(int.Parse(runs, CultureInfo.InvariantCulture)) : SeededRuns.Run(Lives);
        }

        var (resident, managed) = MemoryOfOne();
        Console.WriteLine($"{"memory of a node",-32} {resident,10:0.0#} MiB, of which {managed:0.0#} managed");
        Figures.Report("one node, until metadata", "ms", Figures.Measure(Rounds, static () => Start(1)));
        Figures.Report("three nodes, until metadata", "ms", Figures.Measure(Rounds, static () => Start(3)));
        Figures.Report("test of retention over 8 days", "ms", Figures.Measure(Rounds, static () => TimeOf(() => Retain().Wait())));
        Snapshots();
        return 0;
    }

    private static double Start(int brokers)
    {
        TestKafka? kafka = null;
        var took = TimeOf(() =>
        {
            kafka = TestKafka.StartAsync(o => o.Brokers = brokers).Result;
            _ = kafka.Admin.DescribeClusterAsync().Result;
        });
        kafka!.DisposeAsync().AsTask().Wait();
        return took;
    }

    private static async Task Retain()
    {
        await using var kafka = await TestKafka.StartAsync(static o => o.Topic("orders", topicConfigs: ("retention.ms", "604800000")));
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        await producer.ProduceAsync(new ProducerRecord("orders", null, "one"));
        kafka.Advance(TimeSpan.FromDays(8));
        await kafka.SettleAsync();
        if ((await kafka.RecordsAsync("orders")).Count != 0)
        {
            throw new InvalidOperationException("the record is still there after 8 days");
        }
    }

    private static void Snapshots()
    {
        var kafka = TestKafka.StartAsync(static o => o.Topic("orders")).Result;
        KafkaSnapshot? snapshot = null;
        Figures.Report("snapshot", "ms", Figures.Measure(Rounds, () => TimeOf(() => snapshot = kafka.SnapshotAsync().Result)));
        Figures.Report("restore", "ms", Figures.Measure(Rounds, () => TimeOf(() => kafka.RestoreAsync(snapshot!).Wait())));
        kafka.DisposeAsync().AsTask().Wait();
    }

    /// <summary>What each of several clusters of one node adds to the process that are there at once, each with a topic and a record. The first ones make the runtime's own share.</summary>
    private static (double Resident, double Managed) MemoryOfOne()
    {
        var first = StartTogether();
        var (resident, managed) = (Resident(), GC.GetTotalMemory(forceFullCollection: true));
        var more = StartTogether();
        var grown = ((Resident() - resident) / Mebi / Together, (GC.GetTotalMemory(forceFullCollection: true) - managed) / Mebi / Together);
        foreach (var kafka in first.Concat(more))
        {
            kafka.DisposeAsync().AsTask().Wait();
        }

        return grown;
    }

    private static List<TestKafka> StartTogether()
    {
        var clusters = Enumerable.Range(0, Together).Select(static _ => TestKafka.StartAsync(static o => o.Topic("orders")).Result).ToList();
        foreach (var kafka in clusters)
        {
            var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
            producer.ProduceAsync(new ProducerRecord("orders", null, "one")).Wait();
            producer.DisposeAsync().AsTask().Wait();
        }

        return clusters;
    }

    private static int GrowInProcessOfItsOwn()
    {
        using var process = Process.Start(new ProcessStartInfo(Environment.ProcessPath!, ["testing", "growth"]) { Environment = { [CompileOnce] = "0" } })!;
        process.WaitForExit();
        return process.ExitCode;
    }

    /// <summary>Says after each tenth what the process has, once everything that could be collected was.</summary>
    /// <returns>0 when it has no more of anything at the end than after the first tenth.</returns>
    private static int Grow()
    {
        Console.WriteLine($"{"clusters",8} {"resident MiB",14} {"managed MiB",12} {"threads",8} {"handles",8}");
        var (first, last) = (default(Holdings), default(Holdings));
        for (var life = 0; life <= Lives; life++)
        {
            if (life % (Lives / 10) == 0)
            {
                last = Holdings.Now();
                first = life == Lives / 10 ? last : first;
                Console.WriteLine($"{life,8} {last.Resident / Mebi,14:0.0} {last.Managed / Mebi,12:0.00} {last.Threads,8} {last.Handles,8}");
            }

            TestKafka.StartAsync().Result.DisposeAsync().AsTask().Wait();
        }

        return last.Resident <= first.Resident + Mebi && last.Threads <= first.Threads && last.Handles <= first.Handles ? 0 : 1;
    }

    private static void Log()
    {
        for (var time = 0; time < 10; time++)
        {
            Start(3);
        }

        using var lines = new TimedLines();
        var kafka = TestKafka.StartAsync(o => (o.Brokers, o.Loggers) = (3, lines)).Result;
        lines.Write("started");
        _ = kafka.Admin.DescribeClusterAsync().Result;
        lines.Write("metadata");
        kafka.DisposeAsync().AsTask().Wait();
        lines.Write("ended");
    }

    private static double TimeOf(Action action)
    {
        var began = Stopwatch.GetTimestamp();
        action();
        return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
    }

    private static long Resident()
    {
        for (var time = 0; time < 3; time++)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            GC.WaitForPendingFinalizers();
        }

        using var process = Process.GetCurrentProcess();
        return process.WorkingSet64;
    }

    /// <summary>What the process has; the sizes in bytes.</summary>
    private readonly record struct Holdings(long Resident, long Managed, int Threads, int Handles)
    {
        public static Holdings Now()
        {
            var (resident, managed) = (TestingBenchmark.Resident(), GC.GetTotalMemory(forceFullCollection: true));
            using var process = Process.GetCurrentProcess();
            return new Holdings(resident, managed, process.Threads.Count, process.HandleCount);
        }
    }

    private sealed class TimedLines : ILoggerFactory, ILogger
    {
        private readonly long began = Stopwatch.GetTimestamp();

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider)
        {
        }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) => Write(formatter(state, exception));

        public void Write(string line) => Console.WriteLine($"{Stopwatch.GetElapsedTime(began).TotalMilliseconds,8:0.0}  {line}");

        public void Dispose()
        {
        }
    }
}
