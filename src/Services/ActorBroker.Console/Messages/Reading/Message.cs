using ActorBroker.WebConsole.Messages.Showing;

namespace ActorBroker.WebConsole.Messages.Reading;

/// <summary>A record as people can read it.</summary>
/// <param name="TimestampType"><c>create</c> or <c>append</c>.</param>
/// <param name="Masked">Whether a rule of <c>console.masking</c> is about the topic: parts may be hidden.</param>
public sealed record Message(
    int Partition, long Offset, long TimestampMs, string TimestampType, Shown? Key, Shown? Value, IReadOnlyList<MessageHeader> Headers, bool Masked)
{
    /// <summary>About how much memory it takes, in bytes.</summary>
    internal int Weight => 200 + (2 * ((Key?.Text.Length ?? 0) + (Value?.Text.Length ?? 0) + Headers.Sum(static header => header.Key.Length + (header.Value?.Text.Length ?? 0))));
}

public sealed record MessageHeader(string Key, Shown? Value);

/// <summary>Some records, the oldest first.</summary>
/// <param name="Scanned">How many records were looked at.</param>
/// <param name="ScannedBytes">Their keys and values.</param>
/// <param name="More">Where to go on, as <c>from=cursor:…</c>: to newer records, or to older ones where the last ones were asked for; null when there are none.</param>
/// <param name="Stopped"><c>limit</c>, <c>end</c>, or <c>budget</c> when it took too long or too much was read.</param>
public sealed record MessagePage(IReadOnlyList<Message> Records, long Scanned, long ScannedBytes, string? More, string Stopped)
{
    /// <summary>Gets the number of offsets that later requests have yet to read.</summary>
    public long Remaining { get; init; }

    /// <summary>Gets the only partition that was read because the filter's key hashes to it; otherwise null.</summary>
    public int? KeyPartition { get; init; }
}
