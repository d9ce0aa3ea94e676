using System.Globalization;
using ActorBroker.Queues.Messages;
using static ActorBroker.Queues.Topology.QueueArguments;

namespace ActorBroker.Queues.Topology;

/// <summary>The arguments of streams: queues that keep their messages until retention deletes them.</summary>
internal static class StreamArguments
{
    public const string MaxAge = "x-max-age";
    public const string SegmentBytes = "x-stream-max-segment-size-bytes";
    public const string FilterBytes = "x-stream-filter-size-bytes";

    /// <summary>Gets the arguments that only streams accept.</summary>
    public static string[] Exclusive { get; } = [MaxAge, SegmentBytes, FilterBytes];

    /// <summary>Gets the arguments of other queues that streams reject.</summary>
    public static string[] Unsupported { get; } =
    [
        Expires, MessageTtl, DeadLetterExchange, DeadLetterStrategy, MaxLength, MaxPriority, Overflow, SingleActiveConsumer, DeliveryLimit,
    ];

    /// <summary>Returns the milliseconds of a text such as 7D, with the unit Y, M, D, h, m or s; null if it is invalid.</summary>
    public static long? ParseAge(object? value) =>
        value is string { Length: > 1 } text && "YMDhms".IndexOf(text[^1], StringComparison.Ordinal) is >= 0 and var unit
        && int.TryParse(text.AsSpan(..^1), NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count > 0
            ? (long)Math.Min(long.MaxValue / 2, 1000.0 * count * ((int[])[365 * 86_400, 30 * 86_400, 86_400, 3600, 60, 1])[unit])
            : null;

    /// <summary>Returns the retention settings of a stream's topic.</summary>
    public static Dictionary<string, string> RetentionOf(QueueDefinition stream, PolicyDefinition? policy)
    {
        return new() { ["retention.ms"] = Limit(MaxAge, ParseAge), ["retention.bytes"] = Limit(MaxLengthBytes, FieldTable.AsInteger) };

        string Limit(string name, Func<object?, long?> parse) =>
            (Policies.ValuesOf(name, stream, policy).Min(parse) ?? -1).ToString(CultureInfo.InvariantCulture);
    }
}
