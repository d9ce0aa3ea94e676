using ActorBroker.Model.Options;
using ActorBroker.Model.Services;
using ActorBroker.Server.Configs;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Start;

/// <summary>The node's log: one line for each event on standard output, time in UTC. Written by hand because a node's start cannot wait for a logging framework.</summary>
internal sealed class ConsoleLog(TextWriter output, LogSeverity minimum, LogFormat format) : ILoggerFactory, ILogLevelControl
{
    private readonly Lock gate = new();
    private long lostLines;

    /// <summary>What each logger takes; it can be changed.</summary>
    public LogLevels Levels { get; } = new(minimum);

    public ILogger CreateLogger(string categoryName) => new Category(this, categoryName);

    public void SetLevel(string category, LogSeverity level) => Levels.Set(category, level);

    /// <summary>Other providers are not taken.</summary>
    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("The node's log has one destination, standard output.");

    public void Dispose()
    {
        // Every line is flushed when it is written.
    }

    private string Format(in LogEntry entry) => format == LogFormat.Json ? JsonLine.Of(entry) : PlainLine.Of(entry);

    private void Write(in LogEntry entry)
    {
        var line = Format(entry);
        lock (gate)
        {
            try
            {
                if (lostLines > 0)
                {
                    // The last line may be incomplete.
                    output.WriteLine();
                    output.WriteLine(Format(new LogEntry(
                        DateTime.UtcNow, LogSeverity.Warning, "log", 0, $"Failed to write {lostLines} log line(s)", [], null)));
                }

                output.WriteLine(line);
                output.Flush();
                lostLines = 0;
            }
            catch (IOException)
            {
                // The output is a file on a full disk, for example. That must not fail the code that logs.
                lostLines++;
            }
        }
    }

    private sealed class Category(ConsoleLog log, string name) : ILogger
    {
        private readonly string shortName = name.StartsWith("ActorBroker.", StringComparison.Ordinal) ? name["ActorBroker.".Length..] : name;

        private readonly LogLevels.Logger levels = log.Levels.Of(name);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel != LogLevel.None && (LogSeverity)logLevel >= levels.Level;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                var values = state as IReadOnlyList<KeyValuePair<string, object?>> ?? [];
                log.Write(new LogEntry(DateTime.UtcNow, (LogSeverity)logLevel, shortName, eventId.Id, formatter(state, exception), values, exception));
            }
        }
    }
}
