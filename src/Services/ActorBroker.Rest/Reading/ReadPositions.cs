using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Rest.Common;

namespace ActorBroker.Rest.Reading;

/// <summary>Parses where a fetch or a tail starts.</summary>
internal static class ReadPositions
{
    /// <summary>Resolves the <c>offset</c> or <c>timestamp</c> parameter for each partition.</summary>
    public static Task<Dictionary<TopicPartition, long>> ResolveAsync(
        ServiceRequest request, TopicPartition[] partitions, string defaultOffset)
    {
        var offset = request.Query("offset");
        if (request.Query("timestamp") is { } time)
        {
            return offset is null
                ? request.OffsetsAsync(partitions, OffsetSpec.ForTimestamp(RequestValues.ParseTime(time, "timestamp")), readCommitted: true)
                : throw RestErrors.Create(400, "Specify either offset or timestamp, not both.");
        }

        return (offset ?? defaultOffset) switch
        {
            "earliest" => request.OffsetsAsync(partitions, OffsetSpec.Earliest),
            "latest" => request.OffsetsAsync(partitions, OffsetSpec.Latest, readCommitted: true),
            var text when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) =>
                Task.FromResult(partitions.ToDictionary(static partition => partition, _ => number)),
            _ => throw RestErrors.Create(400, $"offset must be earliest, latest or a non-negative integer, but is '{offset}'."),
        };
    }

    public static async Task<ServiceException> OutOfRangeAsync(ServiceRequest request, TopicPartition partition, long offset)
    {
        var start = await request.OffsetAsync(partition, OffsetSpec.Earliest).ConfigureAwait(false);
        var end = await request.OffsetAsync(partition, OffsetSpec.Latest).ConfigureAwait(false);
        return RestErrors.Create(416, $"Offset {offset} is out of range for {partition}. Use {start} to {end}, earliest or latest.");
    }
}
