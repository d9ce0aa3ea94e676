using System.Text.Json.Nodes;
using static ActorBroker.Cli.Connectors.ConnectorSummary;
using static ActorBroker.Diagnosis.ConnectorHealth;

namespace ActorBroker.Cli.Connectors;

/// <summary>Prints the results of <c>connectors</c> as text or JSON.</summary>
internal sealed class ConnectorPrinter(CommandContext context, bool asJson)
{
    public void Lines(object result, params IEnumerable<string> lines)
    {
        foreach (var line in asJson ? [CommandContext.ToJson(result)] : lines.Select(FirstLine))
        {
            context.Line(line);
        }
    }

    public void List(List<ConnectorSummary> connectors) => Table(
        connectors, ["NAME", "TYPE", "STATE", "#TASKS", "#RECORDS/S", "#LAG", "CLASS"], connectors.Select(static one => (object?[])
        [
            one.Name, one.Type, one.State, $"{one.Tasks.Count(static task => task.State == "RUNNING")}/{one.Tasks.Count}",
            one.Tasks.Any(static task => task.RecordsPerSecond is not null) ? one.Tasks.Sum(static task => task.RecordsPerSecond) : null,
            one.Lag, $"{one.Config?["connector.class"]}".Split('.')[^1],
        ]));

    public void Describe(ConnectorSummary connector)
    {
        var principal = connector.Principal is null ? "" : $", runs as {connector.Principal}";
        Lines(connector, $"{connector.Name}: {connector.Type}, {connector.State}{principal}", "");
        if (asJson)
        {
            return;
        }

        Table(connector, ["#TASK", "STATE", "WORKER", "#RECORDS/S", "#LAG", "#ERRORS", "#RESTARTS"], connector.Tasks.Select(static task =>
            (object?[])[task.Id, task.State, task.Worker, task.RecordsPerSecond, task.Lag, task.Errors, task.Restarts]));
        var problems = connector.Tasks.Where(static task => task.State != "FAILED").SelectMany(static task =>
            (task.Trace?.Split('\n') ?? []).Select(line => $"Task {task.Id} has a problem with {FirstLine(line)}"));
        var traces = connector.Tasks.Where(static task => task.State == "FAILED").Select(static task => (Of: $"Task {task.Id}", task.Trace))
            .Prepend((Of: "The connector", connector.Trace));
        Lines(connector,
        [
            .. traces.Where(static one => one.Trace is not null).Select(static one => $"{one.Of} failed: {CauseIn(one.Trace)}"),
            .. problems, "",
            .. (connector.Config as JsonObject ?? []).Select(static one => $"{one.Key}={one.Value}".ReplaceLineEndings(@"\n")).Order(),
        ]);
    }

    public void Errors(JsonArray errors) => Table(
        errors, ["TIME", "#TASK", "RECORD", "STAGE", "OUTCOME", "MESSAGE"], Items(errors).Select(static error => (object?[])
        [
            $"{DateTimeOffset.FromUnixTimeMilliseconds((long)error["time_ms"]!):u}", error["task"],
            (error["offset"] ?? error["source_offset"]) is null ? null
                : error["offset"] is null ? $"{Cell(error["source_partition"])} up to {Cell(error["source_offset"])}"
                : $"{error["topic"]}-{error["partition"]}@{error["offset"]}",
            error["stage"], error["outcome"], error["message"],
        ]));

    /// <summary>Prints a column for each of the given members of a list's items.</summary>
    public void Members(JsonNode result, JsonNode? list, params string[] members) => Table(
        result, [.. members.Select(static name => name.ToUpperInvariant().Replace('_', '-'))],
        Items(list).Select(item => Array.ConvertAll(members, object? (name) => item[name])));

    private static string Cell(object? value) => FirstLine(value switch
    {
        null => "-",
        double rate => $"{rate:0.#}",
        JsonObject members => JsonOutput.Of(members, indented: false),
        _ => value,
    });

    private void Table(object result, string[] headings, IEnumerable<object?[]> rows)
    {
        if (asJson)
        {
            context.Json(result);
        }
        else
        {
            context.Table(headings, rows.Select(static row => Array.ConvertAll(row, Cell)));
        }
    }
}
