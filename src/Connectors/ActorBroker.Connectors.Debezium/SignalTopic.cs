using System.Text.Json;
using ActorBroker.Connect;
using ActorBroker.Model;

namespace ActorBroker.Connectors.Debezium;

/// <summary>The settings of the channels through which a connector receives signals.</summary>
[IgnoredSettings("Signals are read from the worker's cluster, as the connector's principal.",
    "signal.kafka.bootstrap.servers", "signal.consumer.*", "signal.kafka.poll.timeout.ms")]
internal abstract class SignalChannelOptions
{
    public const string ChannelsSetting = "signal.enabled.channels";

    [Setting(ChannelsSetting, "Where signals come from: the signal table (source), or a topic (kafka).",
        Group = "Snapshots", OneOf = ["source", "kafka", "jmx", "in-process"])]
    public IReadOnlyList<string> SignalChannels { get; init; } = ["source"];

    [Setting("signal.kafka.topic", "The topic of the kafka channel. The default is topic.prefix and -signal.", Group = "Snapshots")]
    public string SignalTopic { get; init; } = "";

    [Setting("signal.kafka.groupId", "The group at whose offset the first start reads the signal topic.",
        Group = "Snapshots", Importance = SettingImportance.Low)]
    public string SignalGroup { get; init; } = "kafka-signal";

    [Setting("signal.poll.interval.ms", "The time between checks of the signal topic.",
        Group = "Snapshots", Min = 1, Importance = SettingImportance.Low)]
    public TimeSpan SignalInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <exception cref="PluginSettingsException">The topic's name is invalid.</exception>
    public void CheckSignalChannels(PluginContext context)
    {
        if (SignalTopic.Length > 0 && TopicName.Problem(SignalTopic) is { } problem)
        {
            throw new PluginSettingsException("signal.kafka.topic", $"Invalid topic: {problem}");
        }

        foreach (var channel in SignalChannels.Except(["source", "kafka"]))
        {
            context.WarnAboutSetting(ChannelsSetting, $"The signal channel {channel} is ignored. {IgnoreReasons.Jvm}");
        }
    }
}

/// <summary>
/// Debezium's kafka signal channel. The connector stores the position in its own offset, together with the effect of the signals,
/// so that a crash neither loses nor repeats one.
/// </summary>
internal sealed class SignalTopic(SignalChannelOptions options, string topicPrefix, SourceTaskContext task, TimeProvider time)
{
    public const string OffsetMember = "signal_offset";

    private readonly string topic = options.SignalTopic is "" ? $"{topicPrefix}-signal" : options.SignalTopic;
    private readonly IControlTopics? topics = options.SignalChannels.Contains("kafka") ? task.ControlTopics : null;
    private long? lastReadAt;

    public bool IsDue => topics is not null && (lastReadAt is not { } last || time.GetElapsedTime(last) >= options.SignalInterval);

    /// <summary>Returns this connector's new signals as rows of a signal table (id, type, data), and the position after them.</summary>
    /// <param name="position">The stored position, or null at the first start.</param>
    public async Task<(List<object?[]> Signals, long Position)> ReadAsync(long? position, CancellationToken cancellationToken)
    {
        var from = position ?? await topics!.FindCommittedAsync(topic, options.SignalGroup, cancellationToken);
        var (records, next) = await topics!.ReadAsync(topic, from, cancellationToken);
        lastReadAt = records is [] ? time.GetTimestamp() : null;
        return ([.. records.Where(record => record.Key == topicPrefix && !string.IsNullOrEmpty(record.Value)).Select(ToRow)], next);
    }

    /// <summary>An invalid record becomes a signal without a type, which the connector logs and skips.</summary>
    private object?[] ToRow(ControlRecord record)
    {
        var place = $"{topic}@{record.Offset}";
        try
        {
            var signal = JsonElement.Parse(record.Value!);
            return [Member("id") ?? place, Member("type"), Member("data")];

            string? Member(string name) => signal.TryGetProperty(name, out var member) ? member.ToString() : null;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return [place, null, record.Value];
        }
    }
}
