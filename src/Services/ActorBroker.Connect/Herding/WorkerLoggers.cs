using System.Collections.Concurrent;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connect.Herding;

/// <summary>The loggers of Connect, with levels that the REST API changes (KIP-495). This class is thread-safe.</summary>
internal sealed class WorkerLoggers(ILoggerFactory factory)
{
    public const string Category = "ActorBroker.Connect";
    public const int MaxLevels = 10_000;

    public const string Root = "root";

    /// <summary>Log4j's names, in the order of <see cref="LogLevel"/>.</summary>
    private static readonly string[] LevelNames = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL", "OFF"];

    private readonly ConcurrentDictionary<string, LeveledLogger> loggers = new();
    private readonly Lock gate = new();

    public int Count => loggers.Count;

    public IEnumerable<(string Name, string Level, long? ModifiedMs)> All => loggers
        .OrderBy(static entry => entry.Key, StringComparer.Ordinal)
        .Select(static entry => (entry.Key, LevelNames[(int)entry.Value.EffectiveLevel], entry.Value.ModifiedMs));

    public static LogLevel? ParseLevel(string name) =>
        Array.IndexOf(LevelNames, name.ToUpperInvariant()) is >= 0 and var index ? (LogLevel)index : null;

    public ILogger Get(string name)
    {
        lock (gate)
        {
            if (!loggers.TryGetValue(name, out var logger))
            {
                var parent = loggers.Where(other => IsWithin(name, other.Key)).OrderBy(static other => other.Key.Length).LastOrDefault();
                loggers[name] = logger = new(factory.CreateLogger(IsWithin(name, Category) ? name : Category))
                {
                    Level = parent.Value?.Level ?? LogLevel.Trace,
                };
            }

            return logger;
        }
    }

    /// <summary>Sets the level of a logger and those below it, and returns their names. The broker's loggers are not affected.</summary>
    public string[] Set(string name, LogLevel level, DateTimeOffset now)
    {
        lock (gate)
        {
            Get(name);
            var affected = loggers.Keys.Where(other => IsWithin(other, name)).Order(StringComparer.Ordinal).ToArray();
            foreach (var other in affected)
            {
                (loggers[other].Level, loggers[other].ModifiedMs) = (level, now.ToUnixTimeMilliseconds());
                if (IsWithin(other, Category) && level <= LogLevel.Error)
                {
                    (factory as ILogLevelControl)?.SetLevel(other, (LogSeverity)level);
                }
            }

            return affected;
        }
    }

    private static bool IsWithin(string name, string parent) =>
        parent == Root || $"{name}.".StartsWith($"{parent}.", StringComparison.Ordinal);

    private sealed class LeveledLogger(ILogger inner) : ILogger
    {
        public LogLevel Level { get; set; }

        public long? ModifiedMs { get; set; }

        public LogLevel EffectiveLevel => ModifiedMs is null ? Enum.GetValues<LogLevel>().FirstOrDefault(IsEnabled, LogLevel.None) : Level;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => logLevel >= Level && inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (logLevel >= Level)
            {
                inner.Log(logLevel, eventId, state, exception, formatter);
            }
        }
    }
}
