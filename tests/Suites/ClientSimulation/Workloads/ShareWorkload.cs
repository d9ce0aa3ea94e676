namespace ClientSimulation;

/// <summary>A share group whose members come and go, and accept, release or reject records.</summary>
internal sealed class ShareWorkload(SimulatedCluster cluster) : Workload
{
    private const string GroupId = "share";

    /// <summary>The default of <c>group.share.delivery.count.limit</c>.</summary>
    private const int MaxDeliveries = 5;

    private readonly TopicHistory topic = new(cluster, "queue");
    private readonly Dice dice = cluster.DiceOf("share");
    private readonly Queue<ConsumerApp> members = [];
    private readonly HashSet<string> processed = [];
    private readonly Dictionary<string, int> confirmed = [];

    /// <summary>The records that reached the delivery limit, which lost responses count against.</summary>
    private readonly HashSet<(int Partition, long Offset)> exhausted = [];

    private RecordingProducer Producer => field ??= new(cluster, cluster.NewHost("queue-producer"));

    public override async Task StartAsync()
    {
        await topic.CreateAsync();
        var changes = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [new(ConfigResourceType.Group, GroupId)] = [new("share.auto.offset.reset", ConfigOperation.Set, "earliest")],
        };
        (await cluster.Admin.AlterConfigsAsync(changes))[0].ThrowIfFailed();
        await AddMemberAsync();
    }

    public override Task WorkAsync() => Task.WhenAll(Producer.SendRoundAsync(topic), RebalanceAsync());

    public override IEnumerable<string> Outstanding() => topic.Promised
        .Where(id => !processed.Contains(id) && !exhausted.Contains(topic.PositionOf(id)))
        .Select(id => $"the share group does not receive {id}");

    public override IEnumerable<string> DenyReads() =>
        members.Count(member => member.Deny()) > 0 ? [] : ["no share consumer reports the missing Read permission"];

    public override Task StopAsync() => Task.WhenAll([Producer.CloseAsync(), .. members.Select(member => member.StopAsync())]);

    public override Task VerifyAsync() => topic.VerifyAsync();

    private async Task RebalanceAsync()
    {
        await cluster.Loop.DelayAsync(dice.Next(3000));
        await (members.Count > 1 ? members.Dequeue().StopAsync() : AddMemberAsync());
    }

    private async Task AddMemberAsync()
    {
        var host = cluster.NewHost("queue-member");
        var acquiredAfter = new Dictionary<(int, long), int>();
        host.OnResponse = response => TrackDeliveries(response, acquiredAfter);
        var consumer = host.ShareConsumer(GroupId);
        await consumer.SubscribeAsync(topic.Name);
        members.Enqueue(new ConsumerApp(cluster, host, consumer, record => HandleAsync(consumer, record, acquiredAfter)));
    }

    /// <param name="acquiredAfter">The number of confirmed records at the time when the member acquired each offset.</param>
    private async Task HandleAsync(KafkaShareConsumer consumer, ConsumeResult record, Dictionary<(int, long), int> acquiredAfter)
    {
        // A new leader does not know the locks of its predecessor, whose members may still have the records in their buffers.
        var id = record.KeyText!;
        cluster.Report.Check(
            !confirmed.TryGetValue(id, out var rank)
                || (cluster.IsReplicated && acquiredAfter[(record.Partition.Partition, record.Offset)] <= rank),
            "redelivery", $"{id} is delivered after its acknowledgement was confirmed");
        var type = dice.Chance(0.7)
            ? (AcknowledgeType?)null
            : dice.Pick(AcknowledgeType.Accept, AcknowledgeType.Release, AcknowledgeType.Reject);
        if (type != AcknowledgeType.Release)
        {
            processed.Add(id);
        }

        if (type is null)
        {
            return; // The next call of the consumer accepts the record.
        }

        try
        {
            await consumer.AcknowledgeAsync(record, type.Value);
            cluster.Report.Trace(GroupId, $"{type} of {id} is confirmed");
            if (type != AcknowledgeType.Release)
            {
                confirmed.TryAdd(id, confirmed.Count);
            }
        }
        catch (KafkaException error)
        {
            cluster.Report.Trace(GroupId, error.Message);
        }
    }

    private void TrackDeliveries(IApiResponse response, Dictionary<(int, long), int> acquiredAfter)
    {
        foreach (var partition in (response as ShareFetchResponse)?.Responses.SelectMany(fetched => fetched.Partitions) ?? [])
        {
            foreach (var range in partition.AcquiredRecords)
            {
                for (var offset = range.FirstOffset; offset <= range.LastOffset; offset++)
                {
                    acquiredAfter[(partition.PartitionIndex, offset)] = confirmed.Count;
                    if (range.DeliveryCount >= MaxDeliveries)
                    {
                        exhausted.Add((partition.PartitionIndex, offset));
                    }
                }
            }
        }
    }
}
