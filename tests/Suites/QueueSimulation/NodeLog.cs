using Microsoft.Extensions.Logging;

namespace ActorBroker.QueueSimulation;

/// <summary>Traces a node's log. An error, such as a core's broken invariant, is a violation.</summary>
internal sealed class NodeLog(Timeline timeline, int node) : ILoggerFactory, ILogger
{
    public bool IsEnabled(LogLevel logLevel) => timeline.IsTraced || logLevel >= LogLevel.Error;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        var line = $"node {node}: {formatter(state, exception)} {exception}";
        timeline.Trace(line);
        if (logLevel >= LogLevel.Error)
        {
            timeline.Fail(line);
        }
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose()
    {
    }
}
