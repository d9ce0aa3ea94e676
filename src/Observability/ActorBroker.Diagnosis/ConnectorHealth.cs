using System.Text;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Platform;

namespace ActorBroker.Diagnosis;

/// <summary>The status of a connector or of one of its tasks.</summary>
/// <param name="Task">Null for the connector itself.</param>
internal sealed record ConnectorReport(string Connector, string? Task, string? State, string? Trace);

/// <summary>Reports connectors that are not working.</summary>
internal static class ConnectorHealth
{
    private const int MaxProblems = 10;

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Reads the status topic, which needs no HTTP address and does not start the service.</summary>
    public static async Task<List<Finding>> OfStatusTopicAsync(
        ConsumerOptions options, TopicDescription topic, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(ReadTimeout);
        var latest = new SortedDictionary<string, ConnectorReport?>(StringComparer.Ordinal);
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

        return [.. Of(latest.Values.OfType<ConnectorReport>())];
    }

    /// <summary>Returns the first line without control characters, because messages can quote records and servers.</summary>
    public static string FirstLine(object? text) =>
        string.Concat($"{text}".Split('\n')[0].Select(static letter => char.IsControl(letter) ? ' ' : letter)).TrimEnd();

    /// <summary>Returns the message of a stack trace, without the exception's class.</summary>
    public static string CauseIn(string? trace) =>
        FirstLine(trace?.Split("Exception: ", 2) is [var type, var message] && !type.Contains(' ') ? message : trace);

    /// <summary>Returns one finding for the tasks of a connector that are in the same state for the same reason.</summary>
    public static IEnumerable<Finding> Of(IEnumerable<ConnectorReport> units) => units
        .SelectMany(static unit => unit is { State: "RUNNING", Trace: { } problems }
            ? problems.Split('\n').Take(MaxProblems).Select(line => unit with { Trace = line })
            : [unit])
        .GroupBy(static unit => (unit.Connector, unit.State, Cause: unit.State == "UNASSIGNED" ? "" : FirstLine(unit.Trace)))
        .Select(static same => Describe(same.First(), same.Any(static unit => unit.Task is null) ? [] : [.. same.Select(TaskOf).Order()]))
        .OfType<Finding>();

    public static Finding? OfState(string connector, string? task, string? state, string? trace) =>
        Of([new(connector, task, state, trace)]).FirstOrDefault();

    public static string CommandFor(string action, string name) =>
        $"actorbroker connectors {action} {(CommandArgument.IsExpressible(name) ? CommandArgument.Quote(name) : "NAME")}";

    /// <summary>Returns a task's id with a key that sorts it as a number.</summary>
    private static (int Length, string Id) TaskOf(ConnectorReport unit) => (unit.Task!.Length, unit.Task);

    /// <param name="tasks">Empty if the connector itself is affected.</param>
    private static Finding? Describe(ConnectorReport unit, (int Length, string Id)[] tasks)
    {
        var (connector, ids) = (unit.Connector, string.Join(", ", tasks.Select(static task => task.Id)));
        var (noun, has, isOrAre) = tasks.Length > 1 ? ("tasks", "have", "are") : ("task", "has", "is");
        var subject = FirstLine(tasks is [] ? $"connector {connector}" : $"{noun} {ids} of connector {connector}");
        var finding = unit.State switch
        {
            "FAILED" => Finding.Problem(
                $"{subject} {has} failed: {CauseIn(unit.Trace).TrimEnd('.')}",
                $"Fix the cause, then run {CommandFor("restart", connector)} --only-failed"),
            "RUNNING" when unit.Trace is not null => Finding.Problem(
                $"{subject} {isOrAre} running, but {has} a problem with {FirstLine(unit.Trace).TrimEnd('.')}",
                $"Run {CommandFor("describe", connector)} to see all of its problems"),
            "UNASSIGNED" => Finding.Warning(
                $"{subject} {isOrAre} not running on any worker",
                "If this persists, check that a worker node is running, and read its log"),
            _ => null,
        };
        return finding is null ? null : finding with { Subject = new(InventoryObject.Connector, connector) };
    }

    private static ConnectorReport? OfStatus(string key, ReadOnlyMemory<byte> value)
    {
        try
        {
            var status = JsonSerializer.Deserialize<StoredConnectStatus>(value.Span, JsonSerializerOptions.Web);
            return key.Split('-') switch
            {
                ["status", "connector", .. var name] => new(string.Join('-', name), null, status?.State, status?.Trace),
                ["status", "task", .. var name, var task] => new(string.Join('-', name), task, status?.State, status?.Trace),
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
