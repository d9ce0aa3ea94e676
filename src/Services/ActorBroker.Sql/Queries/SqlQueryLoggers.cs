using Microsoft.Extensions.Logging;

namespace ActorBroker.Sql.Queries;

/// <summary>Omits Streams' events for failed records and instances, which the service reports itself at a limited rate.</summary>
internal sealed class SqlQueryLoggers(ILoggerFactory node) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) => new FilteredQueryLogger(node.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => node.AddProvider(provider);

    public void Dispose()
    {
        // The node owns the factory.
    }

    private sealed class FilteredQueryLogger(ILogger inner) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (eventId.Name is not (nameof(Streams.StreamsTrace.RecordFailed) or nameof(Streams.StreamsTrace.InstanceFailed)))
            {
                inner.Log(logLevel, eventId, state, exception, formatter);
            }
        }
    }
}
