using System.Globalization;
using ActorBroker.Client;

namespace ActorBroker.Cli.Links;

/// <summary>Prints cluster links and the results of changing them, as text or JSON.</summary>
internal sealed class LinkPrinter(CommandContext context, bool asJson)
{
    public static string Number(long? value) => value?.ToString(CultureInfo.InvariantCulture) ?? "-";

    /// <summary>Returns the partitions that still follow the source.</summary>
    public static List<MirrorPartitionDescription> MirroredPartitions(ClusterLinkDescription link) =>
        [.. link.Topics.Where(static topic => topic.State != MirrorStateNames.Writable).SelectMany(static topic => topic.Partitions)];

    /// <summary>Returns the total lag, or null if the lag of any partition is unknown.</summary>
    public static long? LagOf(List<MirrorPartitionDescription> partitions) =>
        partitions.TrueForAll(static one => one.LagRecords is not null) ? partitions.Sum(static one => one.LagRecords) : null;

    public static IEnumerable<string> StopsOf(ClusterLinkDescription link) =>
        from topic in link.Topics
        from one in topic.Partitions
        where one.StopReason is not null
        select $"{topic.Name}-{one.Partition} is stopped ({one.StopReason}): {one.Error}{Environment.NewLine}  To resolve it: {one.Remedy}"
            + (one.StopReason == "topic-deleted" ? "" : $"{Environment.NewLine}  To keep this cluster's records and stop mirroring: "
                + $"actorbroker links --failover --link {link.Name} --topic {topic.Name}");

    public void List(List<ClusterLinkDescription> links) => Show(links, () => context.Table(
        ["LINK", "SOURCE", "STATE", "#TOPICS", "#STOPPED", "#LAG", "#LAG-SECONDS"],
        from link in links
        let partitions = MirroredPartitions(link)
        select new[]
        {
            link.Name, link.Source, StateOf(link), Number(link.Topics.Count), Number(StopsOf(link).Count()), Number(LagOf(partitions)),
            Seconds(partitions.Max(static one => one.LagSeconds)),
        }));

    public void Describe(List<ClusterLinkDescription> links) => Show(links, () => links.ForEach(Describe));

    /// <summary>Prints the affected partitions, or else the affected topics, followed by a summary.</summary>
    public void Result(ClusterLinkResult result, string summary, string lossHeading = "LOST")
    {
        if (asJson)
        {
            context.Json(result);
            return;
        }

        if (result.Partitions.Count > 0)
        {
            context.Table(
                ["TOPIC", "#PARTITION", "#OFFSET", "#SOURCE-END", $"#{lossHeading}", "#OPEN-TRANSACTIONS"],
                result.Partitions.Select(static one => new[]
                {
                    one.Topic, Number(one.Partition), Number(one.SwitchOffset), Number(one.SourceEndOffset),
                    one.LostRecords is null ? "unknown" : Number(one.LostRecords), Number(one.OpenTransactions),
                }));
        }
        else if (result.Topics.Count > 0)
        {
            context.Table(["TOPIC"], result.Topics.Select(static topic => new[] { topic }));
        }

        Lines((result.AbortedTransactions ?? []).Select(static one =>
            $"Open transaction: {one.Topic}-{one.Partition} from offset {one.FirstOffset}, producer {one.ProducerId}"));
        Lines(result.Pending.Select(static reason => $"Pending: {reason}").Append(summary));
        Warn(result.Warnings);
    }

    private static string StateOf(ClusterLinkDescription link) => link.Paused
        ? MirrorStateNames.Paused
        : string.Join(',', link.Topics.Select(static topic => topic.State).Distinct().DefaultIfEmpty("no-topics"));

    private static string Seconds(double? value) => value?.ToString("F1", CultureInfo.InvariantCulture) ?? "-";

    private void Show(List<ClusterLinkDescription> links, Action printText)
    {
        if (asJson)
        {
            context.Json(links);
        }
        else if (links.Count == 0)
        {
            context.Line("The cluster has no links. Create one with actorbroker links create NAME --source HOST:PORT --topics REGEX.");
        }
        else
        {
            printText();
            Warn(links.SelectMany(static link => link.Warnings, static (link, warning) => $"link {link.Name}: {warning}"));
        }
    }

    private void Describe(ClusterLinkDescription link)
    {
        context.Line($"Link: {link.Name}  Source: {link.Source}  Source cluster: {link.SourceClusterId}  State: {StateOf(link)}");
        Lines(link.Settings.Select(static setting => $"  {setting.Key}={setting.Value ?? "(hidden)"}").Order(StringComparer.Ordinal));
        var partitions = link.Topics.SelectMany(static topic => topic.Partitions, static (topic, status) => (topic, status)).ToList();
        context.Table(
            ["TOPIC", "#PARTITION", "#LEADER", "STATE", "#END-OFFSET", "#SOURCE-END", "#LAG", "#LAG-SECONDS", "#SWITCH-OFFSET"],
            partitions.Select(static one => new[]
            {
                one.topic.Name, Number(one.status.Partition), one.status.Leader < 0 ? "none" : Number(one.status.Leader),
                one.status.StopReason is null ? one.topic.State : "stopped", Number(one.status.EndOffset),
                Number(one.status.SourceEndOffset), Number(one.status.LagRecords), Seconds(one.status.LagSeconds),
                Number(one.status.SwitchOffset),
            }));
        Lines(StopsOf(link));
        Lines(partitions.Where(static one => one.status is { StopReason: null, Error: not null })
            .GroupBy(static one => one.status.Error, static one => $"{one.topic.Name}-{one.status.Partition}")
            .Select(static same => $"{same.Count()} partition(s) are retrying, including {same.First()}: {same.Key}"));
    }

    private void Lines(IEnumerable<string> lines)
    {
        foreach (var line in lines)
        {
            context.Line(line);
        }
    }

    private void Warn(IEnumerable<string> warnings)
    {
        context.Out.Flush();
        foreach (var warning in warnings)
        {
            context.Warn(warning);
        }
    }
}
