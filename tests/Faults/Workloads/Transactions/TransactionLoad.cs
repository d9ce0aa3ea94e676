using ActorBroker.Client;

namespace ActorBroker.FaultHarness.Checkers;

/// <summary>Transactional producers, readers and groups. All rounds use the same transactional ids and groups.</summary>
internal sealed class TransactionLoad(LoadContext context, Random random) : CheckedLoad(context, random)
{
    private readonly LoadContext context = context;
    private readonly List<RoamingReader> readers = [];

    public override string Summary => $"{History.Count().Transactions} transactions, {History.Count().Reads} records read";

    private TransactionTrace History => context.History;

    public override void Start()
    {
        for (var lane = 1; lane <= context.Writers; lane++)
        {
            Write(new TransactionWriter(context, lane, Random.Next()).RunAsync);
        }

        readers.AddRange([new(context, "reader", true, Random.Next()), new(context, "reader of everything", false, Random.Next())]);
        readers.ForEach(reader => Read(reader.RunAsync));
        foreach (var member in new LoadGroups(context, Random).Create())
        {
            Read(member);
        }
    }

    protected override IEnumerable<string> FindUnread()
    {
        ReadStored();
        List<string> unread =
        [
            .. Stored.Where(static log => log.HasOpen).Select(static log => $"{log.Partition} has an open transaction"),
            .. readers.Where(reader => IsBehind(reader.Next.Index(), reader.History.ReadsCommitted)).Select(static one => one.History.Name),
            .. History.Groups.Where(group => IsBehind(CommittedOffsetsOf(group), true)).Select(static group => group.Name),
        ];

        // The transformers write for as long as they read.
        return unread is [] ? ReadStored() : unread;
    }

    protected override IReadOnlyList<Violation> Check()
    {
        readers.ForEach(static reader => reader.History.ReadToEnd = true);
        foreach (var group in History.Groups)
        {
            try
            {
                foreach (var (partition, offset) in CommittedOffsetsOf(group))
                {
                    group.Final[partition] = offset;
                }
            }
            catch (KafkaException error)
            {
                context.GiveUp(error);
            }
        }

        return TransactionChecker.Check(History);
    }

    private bool IsBehind(IEnumerable<(int Partition, long Offset)> positions, bool readsCommitted) =>
        positions.Any(position => position.Offset < Stored[position.Partition].EndOf(readsCommitted));

    /// <summary>Returns the offset of each partition that a group reads; 0 if it has committed none.</summary>
    private IEnumerable<(int Partition, long Offset)> CommittedOffsetsOf(GroupHistory group)
    {
        var partitions = LoadGroups.PartitionsOf(group, context.Topics).Select(partition => context.Topics[partition]).ToList();
        var offsets = Admin.ListGroupOffsetsAsync(group.Name, partitions, requireStable: true).GetAwaiter().GetResult()
            .ToDictionary(static offset => offset.Partition, static offset => Math.Max(0, offset.Offset));
        return partitions.Select(partition => (context.Topics.NumberOf(partition), offsets.GetValueOrDefault(partition)));
    }
}
