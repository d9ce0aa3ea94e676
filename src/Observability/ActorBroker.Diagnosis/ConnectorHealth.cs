using System.Text;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Platform;

namespace ActorBroker.Diagnosis;

/// <summary>Reports connectors that are not working.</summary>
internal static class ConnectorHealth
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Reads the status topic, which needs no HTTP address and does not start the service.</summary>
    public static async Task<List<Finding>> OfStatusTopicAsync(
        ConsumerOptions options, TopicDescription topic, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(ReadTimeout);
        var latest = new SortedDictionary<string, Finding?>(StringComparer.Ordinal);
        await using var consumer = new KafkaConsumer(options);
        TopicPartition[] partitions = [.. topic.Partitions.Select(one => new TopicPartition(topic.Name, one.Partition))];
        var ends = await consumer.EndOffsetsAsync(partitions, deadline.Token);
        consumer.Assign(await consumer.BeginningOffsetsAsync(partitions, deadline.Token));
        while (ends.Any(end => consumer.PositionOf(end.Key) < end.Value))
        {
            if (await consumer.ConsumeAsync(TimeSpan.FromMilliseconds(100), deadline.Token) is { Key: { } bytes } record)
            {
                var key = Encoding.UTF8.GetString(bytes.Span);
                latest[key] = record.Value is { } value ? OfStatus(key, value) : null;
            }
        }

        return [.. latest.Values.OfType<Finding>()];
    }

    /// <summary>Returns the first line without control characters, because messages can quote records and servers.</summary>
    public static string FirstLine(object? text) =>
        string.Concat($"{text}".Split('\n')[0].Select(static letter => char.IsControl(letter) ? ' ' : letter)).TrimEnd();

    /// <summary>Returns the message of a stack trace, without the exception's class.</summary>
    public static string CauseIn(string? trace) =>
        FirstLine(trace?.Split("Exception: ", 2) is [var type, var message] && !type.Contains(' ') ? message : trace);

    public static Finding? OfState(string connector, string? task, string? state, string? trace)
    {
        var subject = FirstLine(task is null ? $"connector {connector}" : $"task {task} of connector {connector}");
        return state switch
        {
            "FAILED" => Finding.Problem(
                $"{subject} has failed: {CauseIn(trace).TrimEnd('.')}",
                $"Fix the cause, then run {CommandFor("--restart --only-failed", connector)}"),
            "RUNNING" when trace is not null => Finding.Problem(
                $"{subject} is running, but has a problem with {FirstLine(trace).TrimEnd('.')}",
                $"Run {CommandFor("--describe", connector)} to see all of its problems"),
            "UNASSIGNED" => Finding.Warning(
                $"{subject} is not running on any worker", "If this persists, check that a worker node is running, and read its log"),
            _ => null,
        };
    }

    public static string CommandFor(string action, string name) =>
        $"actorbroker connectors {action} --connector {(CommandArgument.IsExpressible(name) ? CommandArgument.Quote(name) : "NAME")}";

    private static Finding? OfStatus(string key, ReadOnlyMemory<byte> value)
    {
        try
        {
            var status = JsonSerializer.Deserialize<StoredConnectStatus>(value.Span, JsonSerializerOptions.Web);
            return key.Split('-') switch
            {
                ["status", "connector", .. var name] => OfState(string.Join('-', name), null, status?.State, status?.Trace),
                ["status", "task", .. var name, var task] => OfState(string.Join('-', name), task, status?.State, status?.Trace),
                _ => null,
            };
        }
        catch (JsonException)
        {
            return null; // Workers skip such records too.
        }
    }

    private sealed record StoredConnectStatus(string? State, string? Trace);
}
