using System.Globalization;
using System.Text;

namespace ActorBroker.Model;

/// <summary>The rates at which clients have recently produced to and consumed from one broker's replica of a partition.</summary>
internal sealed record PartitionTraffic(string Topic, int Partition, long BytesInPerSecond, long BytesOutPerSecond)
{
    /// <summary>A read-only broker entry of DescribeConfigs, which is returned only when requested by name.</summary>
    public const string EntryName = "actorbroker.partition.traffic";

    public long BytesPerSecond => BytesInPerSecond + BytesOutPerSecond;

    /// <summary>Lists <c>topic:partition:in:out</c> for as many of the busiest partitions as fit in a protocol string.</summary>
    public static string Format(IEnumerable<PartitionTraffic> partitions)
    {
        var text = new StringBuilder();
        foreach (var one in partitions.Where(static one => one.BytesPerSecond > 0).OrderByDescending(static one => one.BytesPerSecond))
        {
            var entry = string.Create(
                CultureInfo.InvariantCulture, $"{one.Topic}:{one.Partition}:{one.BytesInPerSecond}:{one.BytesOutPerSecond}");
            if (text.Length + entry.Length >= short.MaxValue)
            {
                break;
            }

            text.Append(text.Length > 0 ? "," : "").Append(entry);
        }

        return text.ToString();
    }

    public static IEnumerable<PartitionTraffic> Parse(string? value)
    {
        foreach (var entry in value?.Split(',') ?? [])
        {
            if (entry.Split(':') is [var topic, var index, var produced, var consumed, ..] && int.TryParse(index, out var partition)
                && long.TryParse(produced, out var bytesIn) && long.TryParse(consumed, out var bytesOut))
            {
                yield return new PartitionTraffic(topic, partition, bytesIn, bytesOut);
            }
        }
    }
}
