using System.Text.Json.Serialization;

namespace ActorBroker.Streams;

/// <summary>A key and its window.</summary>
/// <param name="Key">The key of the records in the window.</param>
/// <param name="StartMs">The inclusive start in Unix milliseconds.</param>
/// <param name="EndMs">The end: exclusive for tumbling and hopping windows, otherwise inclusive.</param>
public readonly record struct Windowed<TKey>(TKey Key, long StartMs, long EndMs)
{
    /// <summary>Gets the start in UTC.</summary>
    [JsonIgnore]
    public DateTimeOffset Start => DateTimeOffset.FromUnixTimeMilliseconds(StartMs);

    /// <summary>Gets the end in UTC.</summary>
    [JsonIgnore]
    public DateTimeOffset End => DateTimeOffset.FromUnixTimeMilliseconds(EndMs);

    /// <summary>Returns <c>key@start/end</c>.</summary>
    public override string ToString() => $"{Key}@{StartMs}/{EndMs}";
}
