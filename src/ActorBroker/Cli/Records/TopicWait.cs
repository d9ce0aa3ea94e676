using ActorBroker.Cli.Clients;
using ActorBroker.Client;
using ActorBroker.Configuration;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Records;

/// <summary>Keeps a console consumer from creating a mistyped topic. It may still start before the topic's producer.</summary>
internal static class TopicWait
{
    public const string CreateProperty = "allow.auto.create.topics";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <summary>Returns whether the topic had to be waited for.</summary>
    /// <param name="timeoutMs">Null or negative for no limit.</param>
    /// <exception cref="CommandException">The topic was not created in time.</exception>
    public static async Task<bool> WaitAsync(
        CommandContext context, ClientSettings settings, string topic, long? timeoutMs, CancellationToken cancellation)
    {
        await using var admin = new KafkaAdmin(settings.Admin());
        if (settings.IsTrue(CreateProperty) || await ExistsAsync())
        {
            return false;
        }

        var names = (await admin.ListTopicsAsync(cancellation: cancellation)).Select(static found => found.Name);
        var missing = $"topic '{topic}' does not exist{(NearestName.Find(topic, names) is { } near ? $"; did you mean '{near}'?" : ".")}";
        context.Warn($"{missing} Waiting for it to be created.");
        for (var started = TimeProvider.System.GetTimestamp(); !await ExistsAsync(); await Task.Delay(Interval, cancellation))
        {
            if (timeoutMs >= 0 && TimeProvider.System.GetElapsedTime(started).TotalMilliseconds >= timeoutMs)
            {
                throw new CommandException(missing);
            }
        }

        return true;

        // The consumer reports other errors, such as a missing permission.
        async Task<bool> ExistsAsync() =>
            (await admin.DescribeTopicsAsync([topic], cancellation))[0].Error != ErrorCode.UnknownTopicOrPartition;
    }
}
