using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Options;
using ActorBroker.Diagnosis;

namespace ActorBroker.Cli.Connectors;

/// <summary><c>connectors verify</c>: has a worker compare a source with its topics and copies, and prints what it finds.</summary>
internal sealed class ConnectorVerification(CommandContext context)
{
    /// <summary>The exit code when nothing differs, but not everything was compared. The code 1 always means a difference.</summary>
    public const int Incomplete = 3;

    private readonly Option<string[]> sinks = CommonOptions.Texts("--sink", "name", "With verify: a JDBC or Iceberg sink to compare too.");
    private readonly Option<string[]> tables = CommonOptions.Texts("--table", "name", "With verify: a table to compare. Default: all.");
    private readonly Option<string[]> ignored = CommonOptions.Texts("--ignore-column", "name", "With verify: a column not to compare.");
    private readonly Option<bool> repair = CommonOptions.Flag("--repair", "With verify: capture differing keys again, and compare again.");
    private readonly Option<int?> maxListed =
        CommonOptions.Number("--max-listed", "With verify: the differences to list for each topic and copy. Default: 100.");

    private readonly Option<int?> waitSeconds =
        CommonOptions.Number("--wait-seconds", "With verify: how long to wait for a connector to catch up. Default: 600.");

    public Option[] Options => [sinks, tables, ignored, repair, maxListed, waitSeconds];

    /// <summary>Gets whether the last run has found a difference that remains.</summary>
    public bool HasDifferences { get; private set; }

    public async Task RunAsync(ConnectRestClient client, string path, ParseResult arguments, bool asJson, CancellationToken cancellation)
    {
        var (comparisons, differences, warnings) = (new JsonArray(), new JsonArray(), new JsonArray());
        JsonObject? result = null;
        var (method, verb) = arguments.GetValue(repair) ? (HttpMethod.Post, "repair") : (HttpMethod.Get, "verify");
        try
        {
            await client.StreamAsync(method, $"{path}/{verb}?{QueryOf(arguments)}", Receive, cancellation);
        }
        finally
        {
            context.EndProgress();
        }

        var outcome = (string?)result?["result"] ?? throw new CommandException("the worker stopped before the comparison was complete.");
        var error = (string?)result!["message"];
        if (asJson)
        {
            context.Json(
                new { Result = outcome, Error = error, Comparisons = comparisons, Differences = differences, Warnings = warnings });
        }

        HasDifferences = outcome == "different";
        if (outcome != "equal")
        {
            throw new CommandException(error ?? (!HasDifferences ? "nothing differs, but not everything was compared."
                : method == HttpMethod.Post ? "differences remain after the repair. Check the connectors' status and errors."
                : "the data differs from its source. Use --repair to capture those keys again."));
        }

        void Receive(JsonObject line)
        {
            var type = (string?)line["type"];
            line.Remove("type");
            switch (type)
            {
                case "progress":
                    context.Progress(ConnectorHealth.FirstLine(DescribeProgress(line)));
                    break;
                case "warning":
                    context.EndProgress();
                    context.Warn(ConnectorHealth.FirstLine(line["message"]));
                    warnings.Add(line["message"]!.DeepClone());
                    break;
                case "difference" or "comparison" when asJson:
                    (type == "difference" ? differences : comparisons).Add((JsonNode)line);
                    break;
                case "difference" or "comparison":
                    context.EndProgress();
                    context.Line(ConnectorHealth.FirstLine(type == "difference" ? DescribeDifference(line) : DescribeComparison(line)));
                    break;
                case "result":
                    result = line;
                    break;
            }
        }
    }

    private static string DescribeProgress(JsonObject line) => ((long?)line["rows"], (long?)line["estimated_rows"]) switch
    {
        (0, _) => $"{line["activity"]}",
        var (rows, total) when total >= rows => $"{line["activity"]}: {rows:N0} of about {total:N0}",
        var (rows, _) => $"{line["activity"]}: {rows:N0}",
    };

    private static string TargetOf(JsonObject line) =>
        $"{line["table"]} in {(line["sink"] is { } sink ? $"{line["target"]} of {sink}" : $"topic {line["target"]}")}";

    private static string DescribeDifference(JsonObject line) =>
        $"{TargetOf(line)}: {JsonOutput.Of(line["key"]!, indented: false)} " + (string?)line["kind"] switch
        {
            "missing" => "is missing",
            "extra" => "is not in the source",
            "duplicate" => "is the key of several rows",
            _ => $"differs in {string.Join(", ", line["columns"]!.AsArray())}",
        };

    private static string DescribeComparison(JsonObject line) =>
        $"{TargetOf(line)}{((bool?)line["after_repair"] == true ? ", after the repair" : "")}: {(long?)line["rows"]:N0} row(s), "
        + $"{(long?)line["differences"]:N0} difference(s), {(long?)line["in_flight"]:N0} in flight."
        + ((bool?)line["trimmed"] == true ? " Retention has deleted older records." : "");

    private string QueryOf(ParseResult arguments)
    {
        (string Name, Option<string[]> Option)[] lists = [("sink", sinks), ("table", tables), ("ignore_column", ignored)];
        var parts = lists.SelectMany(
            list => arguments.GetRequiredValue(list.Option), static (list, value) => $"{list.Name}={Uri.EscapeDataString(value)}").ToList();
        if (arguments.GetValue(maxListed) is { } count)
        {
            parts.Add($"max_listed={count}");
        }

        if (arguments.GetValue(waitSeconds) is { } seconds)
        {
            parts.Add($"wait_ms={int.CreateSaturating(seconds * 1000L)}");
        }

        return string.Join('&', parts);
    }
}
