using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Inventories;

namespace ActorBroker.Diagnosis;

/// <summary>Reports services that have failed or could not open their port, failing queries, and problems of queues and MQTT.</summary>
internal static partial class ServiceChecks
{
    private const string EntryName = Model.Configs.ServiceProblemsEntry.Name;

    /// <summary>Returns one finding for each problem, however many nodes report it.</summary>
    public static IEnumerable<Finding> Of(IEnumerable<(int Node, string Problem)> reports) =>
        from report in reports
        group report by RestartCount().Replace(report.Problem, "") into same
        select Of(same.First().Problem, [.. same.Select(static report => report.Node).Distinct().Order()]);

    /// <summary>Returns a sentence for each object that has stopped because its creator lacks a permission.</summary>
    public static async Task<List<string>> ListStoppedAsync(KafkaAdmin admin, int node, CancellationToken cancellation)
    {
        var described = await admin.DescribeConfigsAsync(
            [new(ConfigResourceType.Broker, $"{node}")], [EntryName], cancellation: cancellation);
        return
        [
            .. from entry in described.SelectMany(static one => one.Entries)
               where entry.Name == EntryName
               from problem in Model.Configs.ServiceProblemsEntry.Parse(entry.Value)
               let groups = CreatorProblem().Match(problem).Groups
               where groups[2].Success
               select groups[1].Value,
        ];
    }

    private static Finding Of(string problem, int[] nodes)
    {
        var logs = nodes is [var only] ? $"the log of node {only}" : $"the logs of nodes {string.Join(", ", nodes)}";
        if (problem.StartsWith(MemoryReport.ProblemPrefix, StringComparison.Ordinal))
        {
            const string advice =
                "Check the largest holder's clients for leaks and stalled consumers, raise its quota, or give the node more memory";
            return Finding.Warning(problem[MemoryReport.ProblemPrefix.Length..], advice);
        }

        if (AdvisedWarning().Match(problem) is { Success: true, Groups: [_, { Value: var what }, { Value: var remedy }] })
        {
            return Finding.Warning(what, remedy);
        }

        if (QueueProblem().Match(problem) is { Success: true, Groups: [_, { Value: var text }] })
        {
            return Finding.Problem(text, $"Check the queue with actorbroker queues describe, and see {logs}");
        }

        if (CreatorProblem().Match(problem) is { Success: true, Groups: [_, { Value: var subject }, { Success: var isStopped }] })
        {
            return isStopped
                ? Finding.Problem(
                    subject, "Restore that user's access, or declare the object again as another user. Deleting it drops what waits")
                : Finding.Warning(subject, "It is from an earlier release, so no ACL stops it. Declare or update it again as its user");
        }

        if (PolicyProblem().Match(problem) is { Success: true, Groups: [_, { Value: var policy }] })
        {
            const string advice = "Set the policy again: unchanged to exempt those queues, or without that key to include them";
            return Finding.Warning(policy, advice);
        }

        if (MqttProblem().Match(problem) is { Success: true, Groups: [_, { Value: var detail }] } && MqttChecks.Of(detail) is { } finding)
        {
            return finding;
        }

        return FailingQuery().Match(problem) is { Success: true, Groups: [_, { Value: var id }] }
            ? Finding.Problem($"persistent query {id} is failing", $"Run the SQL statement EXPLAIN {id} to see its errors, or check {logs}")
                with { Subject = new(InventoryObject.Query, id) }
            : Finding.Problem(problem, $"Check {logs} for the cause. The broker is not affected");
    }

    /// <summary>Matches the part of a supervisor's report that differs between nodes with the same failure.</summary>
    [GeneratedRegex(@" \d+ time\(s\) and (?:was restarted|is restarting)")]
    private static partial Regex RestartCount();

    [GeneratedRegex(@"^the sql service is unhealthy: persistent query (\S+) is failing$")]
    private static partial Regex FailingQuery();

    [GeneratedRegex(@"^the queues service is unhealthy: (queue '.*)$")]
    private static partial Regex QueueProblem();

    [GeneratedRegex("^the queues service is unhealthy: (policy '.*)$")]
    private static partial Regex PolicyProblem();

    [GeneratedRegex("^the queues service is unhealthy: (.* ha(?:s|ve) (?:no creator|(stopped: .*)))$")]
    private static partial Regex CreatorProblem();

    [GeneratedRegex(@"^(?:the \S+ service is unhealthy: )?warning: (.*)\. (.*)$")]
    private static partial Regex AdvisedWarning();

    [GeneratedRegex("^the mqtt service is unhealthy: (.*)$")]
    private static partial Regex MqttProblem();
}
