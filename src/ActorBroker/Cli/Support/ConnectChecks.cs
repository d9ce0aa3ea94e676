using System.Text;
using System.Text.Json;
using ActorBroker.Cli.Connectors;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Text;
using Finding = ActorBroker.Diagnosis.Finding;

namespace ActorBroker.Cli.Support;

/// <summary>Reports connectors that are not working.</summary>
internal static class ConnectChecks
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Reads the status topic, which needs no HTTP address and does not start the service.</summary>
    public static async Task<List<Finding>> OfStatusTopicAsync(
        ConsumerOptions options, TopicDescription topic, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(ReadTimeout);
        var latest = new SortedDictionary<string, Finding?>(StringComparer.Ordinal);
        try
        {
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
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            var reason = error is KafkaException ? error.Message.TrimEnd('.') : "the request timed out";
            return [Finding.Warning($"failed to read connector states from {topic.Name}: {reason}", "Use --connect-url to check them")];
        }

        return [.. latest.Values.OfType<Finding>()];
    }

    /// <summary>Queries a worker, which also knows how many records were skipped.</summary>
    public static async Task<List<Finding>> OfWorkerAsync(string url, ClientOptions cluster, CancellationToken cancellation)
    {
        using var client = await ConnectRestClient.OpenAsync(url, cluster, cancellation);
        try
        {
            return [.. (await ConnectorSummary.ListAsync(client, cancellation)).SelectMany(Of).OfType<Finding>()];
        }
        catch (CommandException error)
        {
            return [Finding.Problem($"connectors were not checked: {error.Message.TrimEnd('.')}", "Check the worker and --connect-url")];
        }
    }

    private static IEnumerable<Finding?> Of(ConnectorSummary connector)
    {
        if (connector.Trace is not null || connector.Tasks is [])
        {
            yield return OfState(connector.Name, null, connector.State, connector.Trace);
        }

        foreach (var task in connector.Tasks)
        {
            yield return OfState(connector.Name, $"{task.Id}", task.State, task.Trace);
        }

        if (connector.Tasks.Sum(static task => task.Skipped) is > 0 and var skipped)
        {
            yield return Finding.Warning(
                $"connector {ConnectorSummary.FirstLine(connector.Name)} has skipped {skipped} record(s), and has written "
                + $"{connector.Tasks.Sum(static task => task.DeadLetters)} dead letter(s)",
                $"Run {CommandFor("--errors", connector.Name)} to see the causes");
        }
    }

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

    private static Finding? OfState(string connector, string? task, string? state, string? trace)
    {
        var subject = ConnectorSummary.FirstLine(task is null ? $"connector {connector}" : $"task {task} of connector {connector}");
        return state switch
        {
            "FAILED" => Finding.Problem(
                $"{subject} has failed: {ConnectorSummary.CauseIn(trace).TrimEnd('.')}",
                $"Fix the cause, then run {CommandFor("--restart --only-failed", connector)}"),
            "UNASSIGNED" => Finding.Warning(
                $"{subject} is not running on any worker", "If this persists, check that a worker node is running, and read its log"),
            _ => null,
        };
    }

    private static string CommandFor(string action, string name) =>
        $"actorbroker connectors {action} --connector {(CommandArgument.IsExpressible(name) ? CommandArgument.Quote(name) : "NAME")}";

    private sealed record StoredConnectStatus(string? State, string? Trace);
}
