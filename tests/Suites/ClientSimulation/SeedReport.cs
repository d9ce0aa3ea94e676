using System.Buffers.Binary;
using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Extensions.Logging;

namespace ClientSimulation;

/// <summary>The trace, counters and violations of one seed. The brokers log into the trace too. Thread-safe.</summary>
internal sealed class SeedReport(VirtualClock clock) : ILoggerFactory, ILogger
{
    private readonly ConcurrentQueue<(long AtMs, string Source, object Event)> events = new();

    /// <summary>Gets the first violation of each check.</summary>
    public ConcurrentDictionary<string, string> Violations { get; } = new();

    /// <summary>Gets whether a client is stuck or has crashed, so that the seed cannot continue.</summary>
    public bool IsAborted { get; private set; }

    public ConcurrentDictionary<string, long> Counters { get; } = new();

    public IEnumerable<string> Lines => events.Select(entry =>
        $"{entry.AtMs / 1000.0:F3} {entry.Source} {(entry.Event is string ? "" : entry.Event.GetType().Name)}{Format(entry.Event)}");

    /// <summary>Records a text or a protocol message. A message is formatted only when the trace is printed.</summary>
    public void Trace(string source, object message) => events.Enqueue((clock.NowMs, source, message));

    public void Count(string counter, long amount = 1) => Counters.AddOrUpdate(counter, amount, (_, total) => total + amount);

    public void Fault(string source, string kind)
    {
        Count(kind);
        Trace(source, $"FAULT {kind}");
    }

    public void Check(bool holds, string check, string detail)
    {
        if (!holds && Violations.TryAdd(check, detail))
        {
            Trace("VIOLATION", $"[{check}] {detail}");
        }
    }

    public void Abort(string check, string detail)
    {
        Check(false, check, detail);
        IsAborted = true;
    }

    ILogger ILoggerFactory.CreateLogger(string categoryName) => this;

    void ILoggerFactory.AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    void ILogger.Log<TState>(LogLevel level, EventId id, TState state, Exception? error, Func<TState, Exception?, string> formatter) =>
        Trace("broker", $"{level}: {formatter(state, error)} {error}");

    void IDisposable.Dispose()
    {
    }

    private static string Format(object? value) => value switch
    {
        null or ErrorCode.None or ApiKey or ApiVersionsResponse or ReadOnlyMemory<byte> or false => "",
        Guid id => id == Guid.Empty ? "" : id.ToString()[..8],
        string or ValueType => $"{value}",
        RecordsPayload records => records.Size == 0 ? "" : FormatFirstBatch(records.ToArray()),
        IEnumerable items => string.Join(',', items.Cast<object>().Select(Format)),
        _ => "(" + string.Join(' ', value.GetType().GetProperties(BindingFlags.Public | BindingFlags.Instance)
            .Select(property => $"{property.Name}={Format(property.GetValue(value))}")
            .Where(field => !field.EndsWith('='))) + ")",
    };

    private static string FormatFirstBatch(ReadOnlySpan<byte> bytes) =>
        $"({bytes.Length} bytes, producer {BinaryPrimitives.ReadInt64BigEndian(bytes[43..])}"
        + $" epoch {BinaryPrimitives.ReadInt16BigEndian(bytes[51..])} sequence {BinaryPrimitives.ReadInt32BigEndian(bytes[53..])}"
        + $" count {BinaryPrimitives.ReadInt32BigEndian(bytes[57..])})";
}
