using ActorBroker.Client;
using ActorBroker.Faults.Brokers;
using ActorBroker.Faults.Histories;

namespace ActorBroker.Faults.Shares;

/// <summary>Producers and members of share groups on topics of their own.</summary>
internal sealed class ShareLoad : JudgedLoad
{
    private const int Writers = 2;
    private const int Members = 3;
    private static readonly string[] GroupNames = ["sharers", "others"];
    private readonly ShareContext context;
    private readonly List<ShareWriter> writers;
    private readonly List<ShareMember> members;

    /// <summary>Creates the topics and starts to write and read. The groups are those of the cluster's other loads.</summary>
    public ShareLoad(BrokerCluster cluster, ShareContext context, Random random)
        : base(cluster, context, random)
    {
        this.context = context;
        context.History.Groups.AddRange(GroupNames.Select(static name => new ShareGroupHistory(name, ShareScenarios.DeliveryLimit)));
        ReadFromBeginning();
        writers = [.. Enumerable.Range(1, Writers).Select(number => new ShareWriter(context, number, random.Next()))];
        members = [.. context.History.Groups.SelectMany(group => Enumerable.Range(1, Members).Select(number => new ShareMember(context, group, $"{group.Name}-{number}", random.Next())))];
        writers.ForEach(writer => Write(writer.RunAsync));
        members.ForEach(member => Read(context.Place(member.LiveAsync, random)));
        Array.ForEach(GroupNames, group => Read(new VanishingMember(context, cluster, group, random.Next()).RunAsync));
        AwaitProgress();
    }

    public override string Progress => $"{writers.Sum(static writer => writer.Written)} records written, {context.History.Groups.Sum(static group => group.Count)} handed out";

    public override void AddTo(RunFigures figures)
    {
        var deliveries = context.History.Groups.SelectMany(static group => group.Deliveries).ToList();
        figures.Add("records stored", context.History.Stored.Sum(static records => records.Length));
        figures.Add("records handed out", deliveries.Count);
        figures.Add("records handed out again", deliveries.Count(static delivery => delivery.Count > 1));
        figures.Add("members", deliveries.Select(static delivery => delivery.Member).Distinct().Count());
        foreach (var verdict in Enum.GetValues<Verdict>())
        {
            figures.Add($"records {verdict.ToString().ToLowerInvariant()}", deliveries.Sum(delivery => delivery.Confirmed.Count(confirmed => confirmed.Verdict == verdict)));
        }

        base.AddTo(figures);
    }

    /// <summary>Producers that have written nothing, and groups that are done with nothing.</summary>
    protected override IEnumerable<string> Idle(long sinceUs) =>
    [
        .. writers.Where(writer => writer.LastAckUs <= sinceUs).Select(static writer => writer.Name),
        .. context.History.Groups.Where(group => !members.Exists(member => member.Group == group && member.LastDoneUs > sinceUs)).Select(static group => group.Name),
    ];

    protected override bool HasEnded()
    {
        foreach (var group in context.History.Groups)
        {
            group.Lags.Clear();
            foreach (var offset in Admin.ListShareGroupOffsetsAsync(group.Name).GetAwaiter().GetResult().Where(offset => context.Topics.Names.Contains(offset.Partition.Topic)))
            {
                group.Lags[context.Topics.NumberOf(offset.Partition)] = offset.Lag;
            }
        }

        return context.History.Groups.TrueForAll(group => group.Lags.Count == context.Topics.Count && group.Lags.Values.All(static lag => lag == 0));
    }

    protected override IReadOnlyList<Anomaly> Check() => ShareChecks.Check(context.History);

    protected override void WriteHistory(TextWriter text) => ShareHistoryFile.Write(text, context.History);

    private void ReadFromBeginning()
    {
        var changes = GroupNames.ToDictionary(
            static name => new ConfigResource(ConfigResourceType.Group, name),
            static IReadOnlyList<ConfigChange> (_) => [new ConfigChange("share.auto.offset.reset", ConfigOperation.Set, "earliest")]);
        foreach (var changed in Admin.AlterConfigsAsync(changes).GetAwaiter().GetResult())
        {
            changed.ThrowIfFailed();
        }
    }
}
