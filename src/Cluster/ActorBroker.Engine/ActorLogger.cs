using Akka.Actor;
using Akka.Event;
using Microsoft.Extensions.Logging;
using AkkaLevel = Akka.Event.LogLevel;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace ActorBroker.Engine;

/// <summary>
/// Lets actors log by <c>LoggerMessage</c> methods. Their lines go over the event stream of the actor system, as Akka.NET's own do, so that no actor waits for the output. Any thread.
/// </summary>
public sealed class ActorLogger(ILoggingAdapter adapter) : ILogger
{
    /// <summary>Akka.NET's adapter keeps the levels that there were when it was made; its bus knows the present ones.</summary>
    private readonly BusLogging? own = adapter as BusLogging;

    /// <summary>The logger of an actor; to be kept, since it is a new one each time.</summary>
    public static ILogger Of(IActorContext actor) => new ActorLogger(actor.GetLogger());

    public bool IsEnabled(LogLevel logLevel) => logLevel != LogLevel.None && (own is null ? adapter.IsEnabled(LevelOf(logLevel)) : LevelOf(logLevel) >= own.Bus.LogLevel);

    /// <summary>Scopes are not kept.</summary>
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (!IsEnabled(logLevel))
        {
            return;
        }

        var line = new ActorLine(eventId, formatter(state, exception), state as IReadOnlyList<KeyValuePair<string, object?>> ?? []);
        if (own is null)
        {
            adapter.Log(LevelOf(logLevel), exception, line);
        }
        else
        {
            own.Bus.Publish(EventOf(LevelOf(logLevel), exception, own, line));
        }
    }

    private static LogEvent EventOf(AkkaLevel level, Exception? cause, BusLogging from, ActorLine line) => level switch
    {
        AkkaLevel.DebugLevel => new Debug(cause, from.LogSource, from.LogClass, line),
        AkkaLevel.InfoLevel => new Info(cause, from.LogSource, from.LogClass, line),
        AkkaLevel.WarningLevel => new Warning(cause, from.LogSource, from.LogClass, line),
        _ => new Error(cause, from.LogSource, from.LogClass, line),
    };

    private static AkkaLevel LevelOf(LogLevel level) => level switch
    {
        LogLevel.Trace or LogLevel.Debug => AkkaLevel.DebugLevel,
        LogLevel.Information => AkkaLevel.InfoLevel,
        LogLevel.Warning => AkkaLevel.WarningLevel,
        _ => AkkaLevel.ErrorLevel,
    };
}

/// <summary>A line of an actor of ours on the event stream.</summary>
/// <param name="values">What the text was made of, by name.</param>
public sealed class ActorLine(EventId eventId, string text, IReadOnlyList<KeyValuePair<string, object?>> values) : LogMessage(DefaultLogMessageFormatter.Instance, text)
{
    public EventId EventId => eventId;

    public IReadOnlyList<KeyValuePair<string, object?>> Values => values;

    public override string ToString() => Format;

    public override string Unformatted() => Format;

    public override IEnumerable<object> Parameters() => [];
}
