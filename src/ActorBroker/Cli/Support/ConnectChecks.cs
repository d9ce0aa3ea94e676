using ActorBroker.Cli.Connectors;
using ActorBroker.Client;
using ActorBroker.Diagnosis;
using static ActorBroker.Diagnosis.ConnectorHealth;

namespace ActorBroker.Cli.Support;

/// <summary>Reports connectors that are not working, for <c>doctor --connect-url</c>.</summary>
internal static class ConnectChecks
{
    /// <summary>Queries a worker, which also knows how many records were skipped.</summary>
    public static async Task<List<Finding>> OfWorkerAsync(string url, ClientOptions cluster, CancellationToken cancellation)
    {
        using var client = await ConnectRestClient.OpenAsync(url, cluster, cancellation);
        try
        {
            return [.. (await ConnectorSummary.ListAsync(client, cancellation)).SelectMany(Of)];
        }
        catch (CommandException error)
        {
            return [Finding.Problem($"connectors were not checked: {error.Message.TrimEnd('.')}", "Check the worker and --connect-url")];
        }
    }

    private static IEnumerable<Finding> Of(ConnectorSummary connector)
    {
        var units = connector.Tasks.Select(task => new ConnectorReport(connector.Name, $"{task.Id}", task.State, task.Trace));
        if (connector.Trace is not null || connector.Tasks is [])
        {
            units = units.Prepend(new(connector.Name, null, connector.State, connector.Trace));
        }

        foreach (var finding in ConnectorHealth.Of(units))
        {
            yield return finding;
        }

        if (connector.Tasks.Sum(static task => task.Skipped) is > 0 and var skipped)
        {
            yield return Finding.Warning(
                $"connector {FirstLine(connector.Name)} has skipped {skipped} record(s), and has written "
                + $"{connector.Tasks.Sum(static task => task.DeadLetters)} dead letter(s)",
                $"Run {CommandFor("errors", connector.Name)} to see the causes");
        }
    }
}
