using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Model.Figures;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Cluster;

/// <summary>How something was over time.</summary>
/// <param name="Metrics">By name: one value for each step, null where nothing was measured.</param>
public sealed record History(string Subject, long FromMs, long StepMs, IReadOnlyDictionary<string, IReadOnlyList<double?>> Metrics);

/// <summary>Puts together what the nodes remember: each has what it led and coordinated at the time.</summary>
internal static class HistoryEndpoints
{
    /// <summary>More than a plot has pixels for would be lost.</summary>
    private const int MostSteps = 720;

    private const int MostSubjects = 50;
    private const int MostMinutes = 30 * 24 * 60;
    private const int DayMinutes = 24 * 60;

    /// <summary>So many steps a node may be behind the others.</summary>
    private const int StepsToWait = 2;
    private const string Cluster = "cluster";
    private const string Node = "node";
    private const string Lag = "lag";

    /// <summary>Milliseconds. Beyond a day nodes remember five minutes each.</summary>
    private static readonly long[] Steps = [10_000, 30_000, 60_000, 120_000, 300_000, 600_000, 1_800_000, 3_600_000];

    public static void Map(RouteTable routes) => routes.Get(
        "/history?subject&minutes",
        "Returns rate, size and lag history. The subject is cluster, node/ID, topic/NAME or group/NAME, and can be repeated.",
        static () => ClusterJson.Default.IReadOnlyListHistory, ReadAsync);

    private static async Task<IReadOnlyList<History>> ReadAsync(ConsoleRequest request)
    {
        var minutes = request.QueryNumber("minutes", 60, 1, MostMinutes);
        var subjects = request.QueryAll("subject").Distinct().ToArray();
        if (subjects.Length is 0 or > MostSubjects)
        {
            throw ProblemException.BadInput($"Specify between 1 and {MostSubjects} subjects.", "Examples: subject=cluster, subject=node/1, subject=topic/orders, subject=group/readers.");
        }

        foreach (var subject in subjects)
        {
            CheckRight(request, subject);
        }

        var span = minutes * 60_000L;
        var step = Steps.First(step => (minutes < DayMinutes || step * MostSteps >= span) && span / step <= MostSteps && (minutes <= DayMinutes || step >= 300_000));
        var from = (request.Services.Time.GetUtcNow().ToUnixTimeMilliseconds() - span) / step * step;
        var question = new SeriesQuestion([.. subjects.Select(static subject => subject.Split('/')[0] is Cluster or Node ? Node : subject).Distinct()], from, step, (int)(span / step) + 1);
        var answers = await request.Services.Node.AskNodesAsync(new NodeQuestion { Series = question }).ConfigureAwait(false);
        return [.. subjects.Select(subject => new History(subject, from, step, MetricsOf(subject, answers, question.Count)))];
    }

    private static Dictionary<string, IReadOnlyList<double?>> MetricsOf(string subject, IReadOnlyList<NodeAnswer> answers, int count)
    {
        var (wanted, node) = subject == Cluster ? (Node, null)
            : subject.StartsWith("node/", StringComparison.Ordinal) && int.TryParse(subject.AsSpan(5), NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? (Node, (int?)id)
            : (subject, null);
        return answers.Where(answer => node is null || answer.Node == node).SelectMany(static answer => answer.Series ?? []).Where(series => series.Subject == wanted)
            .GroupBy(static series => series.Metric).ToDictionary(static metric => metric.Key, metric => Merge(metric.Key, [.. metric], count));
    }

    /// <summary>
    /// Nodes lead different partitions, so that their figures add up; of a lag one node has all, and two while the coordinator changes. They do not measure at the same moment: until a node has, its last value counts, or
    /// the sum would seem to fall with each step.
    /// </summary>
    private static IReadOnlyList<double?> Merge(string metric, SeriesPoints[] parts, int count)
    {
        var merged = new double?[count];
        foreach (var part in parts)
        {
            var lastAt = -1;
            for (var i = 0; i < Math.Min(count, part.Values.Count); i++)
            {
                lastAt = part.Values[i] is null ? lastAt : i;
                if (lastAt >= 0 && i - lastAt <= StepsToWait && part.Values[lastAt] is { } value)
                {
                    merged[i] = metric == Lag ? Math.Max(merged[i] ?? 0, value) : (merged[i] ?? 0) + value;
                }
            }
        }

        return [.. merged.Select(static value => value is { } known ? Math.Round(known, 1) : (double?)null)];
    }

    private static void CheckRight(ConsoleRequest request, string subject)
    {
        var (type, name) = subject.Split('/', 2) switch
        {
            [Cluster] => (AclResourceType.Cluster, ""),
            [Node, _] => (AclResourceType.Cluster, ""),
            ["topic", var topic] => (AclResourceType.Topic, topic),
            ["group", var group] => (AclResourceType.Group, group),
            _ => throw ProblemException.BadInput($"Unknown history subject '{subject}'.", "Use cluster, node/ID, topic/NAME or group/NAME."),
        };
        request.EnsureMayDescribe(type, name);
    }
}
