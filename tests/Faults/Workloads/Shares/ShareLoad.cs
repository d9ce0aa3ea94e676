using ActorBroker.Client;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>Producers and the members of two share groups. All rounds use the same groups.</summary>
internal sealed class ShareLoad(ShareContext context, Random random) : CheckedLoad(context, random)
{
    /// <summary>Each writer and each group is a lane.</summary>
    public const int Lanes = Writers + 2;

    private const int Writers = 2;
    private const int Members = 3;
    private static readonly string[] GroupNames = ["sharers", "others"];

    private readonly ShareContext context = context;

    public override string Summary => $"{Groups.Sum(static group => group.Deliveries.Count)} deliveries";

    private List<ShareGroupHistory> Groups => context.History.Groups;

    public override async Task CreateAsync()
    {
        await base.CreateAsync();
        Groups.AddRange(GroupNames.Select(static name => new ShareGroupHistory(name, BrokerCluster.DeliveryLimit)));
        var changes = GroupNames.ToDictionary(
            static name => new ConfigResource(ConfigResourceType.Group, name),
            static IReadOnlyList<ConfigChange> (_) => [new ConfigChange("share.auto.offset.reset", ConfigOperation.Set, "earliest")]);
        foreach (var result in await Admin.AlterConfigsAsync(changes))
        {
            result.ThrowIfFailed();
        }
    }

    public override void Start()
    {
        for (var lane = 1; lane <= Writers; lane++)
        {
            Write(new ShareWriter(context, lane, Random.Next()).RunAsync);
        }

        foreach (var (index, group) in Groups.Index())
        {
            Read(new VanishingMember(context, group.Name, Random.Next()).RunAsync);
            for (var number = 1; number <= Members; number++)
            {
                var member = new ShareMember(context, group, Writers + 1 + index, $"{group.Name}-{number}", Random.Next());
                Read(context.Place(member.LiveAsync, Random));
            }
        }
    }

    protected override IEnumerable<string> FindUnread()
    {
        foreach (var group in Groups)
        {
            group.Lags.Clear();
            var offsets = Admin.ListShareGroupOffsetsAsync(group.Name).GetAwaiter().GetResult();
            foreach (var offset in offsets.Where(offset => context.Topics.Names.Contains(offset.Partition.Topic)))
            {
                group.Lags[context.Topics.NumberOf(offset.Partition)] = offset.Lag;
            }
        }

        return Groups.Where(group => group.Lags.Values.Count(static lag => lag == 0) < context.Topics.Count)
            .Select(static group => $"{group.Name} has the lags {string.Join(' ', group.Lags.Values)}");
    }

    protected override IReadOnlyList<Violation> Check() => ShareChecks.Check(context.History);
}
