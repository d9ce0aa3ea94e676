using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Guarantees;

/// <summary>Collects the log of all nodes and applications, and the steps of the test.</summary>
internal sealed class NodeLog : ILoggerFactory, ILogger
{
    private readonly ConcurrentQueue<(DateTime At, LogLevel Level, string Text)> entries = new();

    public IEnumerable<string> Lines => entries.Select(entry => $"{entry.At:HH:mm:ss.fff} {entry.Level} {entry.Text}");

    public List<string> Warnings => [.. entries.Where(entry => entry.Level >= LogLevel.Warning).Select(entry => entry.Text)];

    public void Trace(string text) => entries.Enqueue((DateTime.UtcNow, LogLevel.Trace, text));

    ILogger ILoggerFactory.CreateLogger(string categoryName) => this;

    void ILoggerFactory.AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    void ILogger.Log<TState>(LogLevel level, EventId id, TState state, Exception? error, Func<TState, Exception?, string> formatter) =>
        entries.Enqueue((DateTime.UtcNow, level, $"{formatter(state, error)} {error?.Message}"));

    void IDisposable.Dispose()
    {
    }
}
