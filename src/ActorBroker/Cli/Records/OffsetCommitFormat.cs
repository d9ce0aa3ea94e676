using System.Globalization;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Dump;
using ActorBroker.Client;

namespace ActorBroker.Cli.Records;

/// <summary>Prints the commits in <c>__consumer_offsets</c> as Kafka's OffsetsMessageFormatter does, and omits the other records.</summary>
/// <param name="asJson">Whether to print Kafka 4's JSON instead of the text of its earlier class.</param>
internal sealed class OffsetCommitFormat(bool asJson)
{
    public const string ClassName = "org.apache.kafka.tools.consumer.OffsetsMessageFormatter";

    /// <summary>Returns the format of a class name, or null if it is another class.</summary>
    public static OffsetCommitFormat? Find(string? name, bool asJson) => name switch
    {
        ClassName => new(asJson: true),
        "kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter"
            or "kafka.coordinator.GroupMetadataManager$OffsetsMessageFormatter" => new(asJson),
        _ => null,
    };

    /// <exception cref="FormatException">The record is damaged.</exception>
    public void Print(ConsumeResult record, CommandContext context)
    {
        if (record.Key?.ToArray() is not [0, (0 or 1) and var type, ..] keyBytes)
        {
            return;
        }

        var (keyText, valueText) = InternalRecordText.Decode(RecordKind.Groups, keyBytes, record.Value?.ToArray());
        if (keyText is not ['{', ..])
        {
            throw new FormatException($"The record at offset {record.Offset} of {record.Partition} is not a valid offset commit.");
        }

        var key = JsonNode.Parse(keyText)!["data"]!;
        var value = valueText is ['{', ..] ? WithFieldsOfItsVersion(JsonNode.Parse(valueText)!) : null;
        if (asJson)
        {
            context.JsonLine(new { Key = new { Type = (int)type, Data = key }, Value = value });
        }
        else
        {
            context.Line($"[{key["group"]},{key["topic"]},{key["partition"]}]::{(value is null ? "NULL" : Text(value["data"]!))}");
        }
    }

    private static JsonNode WithFieldsOfItsVersion(JsonNode value)
    {
        var version = int.Parse((string)value["version"]!, CultureInfo.InvariantCulture);
        var data = value["data"]!.AsObject();
        value["version"] = version;
        RemoveIf("leaderEpoch", version < 3);
        RemoveIf("expireTimestamp", version != 1);
        RemoveIf("topicId", version < 4);
        return value;

        void RemoveIf(string name, bool isAbsent)
        {
            if (isAbsent)
            {
                data.Remove(name);
            }
        }
    }

    private static string Text(JsonNode data)
    {
        var epoch = (int?)data["leaderEpoch"] is >= 0 and var known ? $"Optional[{known}]" : "Optional.empty";
        var expiry = (long?)data["expireTimestamp"] is >= 0 and var time ? $"Some({time})" : "None";
        return $"OffsetAndMetadata(offset={data["offset"]}, leaderEpoch={epoch}, metadata={data["metadata"]}, "
            + $"commitTimestamp={data["commitTimestamp"]}, expireTimestamp={expiry})";
    }
}
