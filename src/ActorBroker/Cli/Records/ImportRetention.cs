using System.Globalization;
using ActorBroker.Cli.Clients;
using ActorBroker.Client;
using ActorBroker.DataFiles;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Records;

/// <summary>Keeps <c>produce</c> from writing records that their topic would delete immediately.</summary>
internal static class ImportRetention
{
    /// <exception cref="CommandException">The oldest record is beyond the topic's retention time.</exception>
    public static async Task CheckAsync(
        CommandContext context, ClientSettings settings, string topic, long oldestMs, CancellationToken cancellation)
    {
        await using var admin = new KafkaAdmin(settings.Admin());
        var found = (await admin.DescribeConfigsAsync([ConfigResource.Topic(topic)], cancellation: cancellation))[0];
        var isNew = found.Error == ErrorCode.UnknownTopicOrPartition;
        var settingOf = isNew ? await ReadDefaultsAsync(admin, cancellation) : name => ValueOf(found, name);
        if (RetentionCheck.FindLoss(oldestMs, settingOf, TimeProvider.System.GetUtcNow()) is { } loss)
        {
            var remedy = isNew
                ? $"The topic would be created with that default. Create it first:\n  actorbroker topics --create --topic {topic} --config"
                : $"To keep them, run:\n  actorbroker configs --alter --entity-type topics --entity-name {topic} --add-config";
            throw new CommandException(
                $"nothing was produced to {topic}. {loss} {remedy} retention.ms=-1\n"
                + "Add the same connection options. To use the current time instead, omit --timestamp-column.");
        }

        context.Warn(RetentionCheck.FindWarning(oldestMs, settingOf));
    }

    /// <summary>Returns the settings that a broker gives to a new topic.</summary>
    private static async Task<Func<string, string?>> ReadDefaultsAsync(KafkaAdmin admin, CancellationToken cancellation)
    {
        var broker = ConfigResource.Broker((await admin.DescribeClusterAsync(cancellation)).Brokers[0].NodeId);
        var found = (await admin.DescribeConfigsAsync([broker], cancellation: cancellation))[0];
        return name => ValueOf(found, $"log.{name}")
            ?? (name == RetentionCheck.RetentionName ? RetentionIn("minutes", 60_000) ?? RetentionIn("hours", 3_600_000) : null);

        string? RetentionIn(string unit, long unitMs) =>
            int.TryParse(ValueOf(found, $"log.retention.{unit}"), CultureInfo.InvariantCulture, out var count)
                ? (count * unitMs).ToString(CultureInfo.InvariantCulture)
                : null;
    }

    private static string? ValueOf(ConfigDescription found, string name) => found.Entries.FirstOrDefault(one => one.Name == name)?.Value;
}
