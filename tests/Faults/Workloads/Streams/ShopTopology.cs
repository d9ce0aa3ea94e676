using ActorBroker.Streams;
using Microsoft.Extensions.Logging;

namespace ActorBroker.FaultHarness;

/// <summary>The application under test. Its results do not depend on how the inputs of a task interleave.</summary>
internal static class ShopTopology
{
    public const string ApplicationId = "shop";
    public const int JoinMs = 2500;
    public const int WindowMs = 5000;
    public const int Regions = 7;

    /// <summary>Runs until standard input closes, so that an instance never outlives the run.</summary>
    /// <param name="arguments">The bootstrap servers, the instance's number, its state directory and the group protocol.</param>
    public static async Task<int> RunAsync(string[] arguments)
    {
        var number = int.Parse(arguments[1]);
        using var loggers = new LineLogger();
        var options = new StreamsOptions
        {
            ApplicationId = ApplicationId,
            BootstrapServers = arguments[0],
            Guarantee = ProcessingGuarantee.ExactlyOnce,
            CommitInterval = TimeSpan.FromMilliseconds(300),
            Stores = number == 1 ? StoreEngine.InMemory : new RocksDbStoreEngine(),
            Threads = number == 3 ? 2 : 1,
            StateDirectory = arguments[2],
            LoggerFactory = loggers,

            // Without lingering, a killed instance usually leaves records in an open transaction.
            ClientProperties = { ["linger.ms"] = "20", ["request.timeout.ms"] = "5000", ["transaction.timeout.ms"] = "6000" },
        };
        if (arguments[3] == "classic")
        {
            // The instance still chooses the protocol itself. A streams group has these settings on the brokers.
            options.StandbyReplicas = 1;
            options.AcceptableRecoveryLag = 100;
            options.ClientProperties["session.timeout.ms"] = $"{StreamsCluster.SessionTimeoutMs}";
            options.ClientProperties["heartbeat.interval.ms"] = "500";
        }

        await using var application = new StreamsApplication(Build(), options);
        await application.StartAsync();
        await Task.WhenAny(application.Completion, Task.Run(Console.In.ReadToEnd));
        await application.StopAsync();
        await application.Completion;
        return 0;
    }

    private static StreamTopology Build()
    {
        var (window, unlimited) = (TimeSpan.FromMilliseconds(WindowMs), TimeSpan.FromDays(7));
        var builder = new StreamBuilder();
        var orders = builder.Stream<string, string>("orders");
        var pairs = orders.Join(
            builder.Stream<string, string>("payments"),
            static (order, payment) => $"{order}+{payment}",
            JoinWindows.Within(TimeSpan.FromMilliseconds(JoinMs), unlimited));
        pairs.To("pairs");
        pairs.GroupBy(static (customer, _) => $"{int.Parse(customer) % Regions}")
            .WindowedBy(TimeWindows.Tumbling(window, unlimited))
            .Count("totals")
            .ToStream()
            .Select(static (key, count) => ($"{key.Key}@{key.StartMs}", $"{count}"))
            .To("totals");
        orders.GroupByKey()
            .WindowedBy(TimeWindows.Tumbling(window, TimeSpan.Zero))
            .EmitOnClose()
            .Reduce(static (list, order) => $"{list},{order}", "baskets")
            .ToStream()
            .Select(static (key, list) => ($"{key.Key}@{key.StartMs}", list))
            .To("baskets");
        return builder.Build();
    }

    private sealed class LineLogger : ILoggerFactory, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(LogLevel level, EventId id, TState state, Exception? error, Func<TState, Exception?, string> format) =>
            Console.Error.WriteLine($"{DateTime.Now:HH:mm:ss.fff} {level} {format(state, error)} {error}");

        public void Dispose() => Console.Error.Flush();
    }
}
