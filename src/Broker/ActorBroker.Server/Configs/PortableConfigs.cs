using System.Collections.Frozen;
using System.Globalization;
using ActorBroker.Model.Configs;

namespace ActorBroker.Server.Configs;

/// <summary>Marks the topic settings that Kafka 4 rejects as read-only, which makes MirrorMaker create its copy without them.</summary>
internal static class PortableConfigs
{
    private const int KafkaMinSegmentBytes = 1 << 20;

    private static readonly FrozenSet<string> UnknownToKafka =
    [
        TopicConfigNames.FlushMode, TopicConfigNames.MessageDownconversionEnable, TopicConfigNames.MessageFormatVersion,
        TopicConfigNames.MessageTimestampDifferenceMaxMs, SchemaValidation.KeySetting, SchemaValidation.KeyStrategySetting,
        SchemaValidation.ValueSetting, SchemaValidation.ValueStrategySetting, SchemaValidation.ContextSetting,
        SchemaValidation.LevelSetting, SubjectSource.Setting,
    ];

    /// <param name="isOwned">Whether a service has created the topic. A queue's has a limit that only Kafka 4.4 and later know.</param>
    public static DescribedConfig Mark(DescribedConfig setting, bool isOwned) =>
        UnknownToKafka.Contains(setting.Name) || IsSmallSegment(setting)
            || (isOwned && setting.Name == TopicConfigNames.MaxDecompressedMessageBytes)
            ? setting with { IsReadOnly = true }
            : setting;

    private static bool IsSmallSegment(DescribedConfig setting) => setting.Name == TopicConfigNames.SegmentBytes
        && int.TryParse(setting.Value, CultureInfo.InvariantCulture, out var bytes) && bytes < KafkaMinSegmentBytes;
}
