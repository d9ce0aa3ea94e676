using System.Globalization;
using System.Text;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.Client.Hosting;

/// <summary>The headers with the error and the origin of a record in a retry topic or a dead-letter topic.</summary>
internal static class FailureHeaders
{
    private const string Prefix = "__consumer.errors.";

    /// <summary>Keeps an error from making the record too large.</summary>
    private const int MaxTextLength = 4096;

    private const int BriefTextLength = 100;

    /// <summary>Returns a copy of a record for another topic. It gets a new timestamp, from which delay and retention count.</summary>
    /// <param name="isBrief">Whether to shorten the error, because the full copy is too large.</param>
    public static ProducerRecord Forward(
        ConsumeResult original, string topic, string group, int attempts, Exception error, bool isBrief) =>
        new(topic, original.Key, original.Value, Headers:
        [
            .. original.Headers.Where(static header => !header.Key.StartsWith(Prefix, StringComparison.Ordinal)),
            Header("exception", error.GetType().FullName ?? error.GetType().Name),
            Header("message", error.Message, isBrief ? BriefTextLength : MaxTextLength),
            Header("stacktrace", isBrief ? "" : error.ToString()),
            Header("topic", original.Partition.Topic),
            Header("partition", original.Partition.Partition),
            Header("offset", original.Offset),
            Header("timestamp", original.TimestampMs),
            Header("group", group),
            Header("attempts", attempts),
        ]);

    /// <summary>Returns a retry topic's record with its original position, and the number of its attempts so far.</summary>
    public static (ConsumeResult Original, int Attempts) Restore(ConsumeResult record) =>
        Text(record, "topic") is { } topic && Number(record, "partition") is <= int.MaxValue and { } partition
            && Number(record, "offset") is { } offset
            ? (record with
            {
                Partition = new TopicPartition(topic, (int)partition),
                Offset = offset,
                TimestampMs = Number(record, "timestamp") ?? record.TimestampMs,
                LeaderEpoch = -1,
            }, (int)Math.Min(Number(record, "attempts") ?? 0, int.MaxValue / 2))
            : (record, 0);

    private static RecordHeader Header(string name, long number) => Header(name, number.ToString(CultureInfo.InvariantCulture));

    private static RecordHeader Header(string name, string text, int maxLength = MaxTextLength) =>
        new(Prefix + name, Encoding.UTF8.GetBytes(text, 0, Math.Min(text.Length, maxLength)));

    private static string? Text(ConsumeResult record, string name) =>
        record.Headers.LastOrDefault(header => header.Key == Prefix + name).Value is { } value ? Encoding.UTF8.GetString(value.Span) : null;

    private static long? Number(ConsumeResult record, string name) =>
        long.TryParse(Text(record, name), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
