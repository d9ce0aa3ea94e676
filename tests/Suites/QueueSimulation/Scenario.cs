namespace ActorBroker.QueueSimulation;

/// <summary>One seed: publishers and workers meet routine operations, and on half of the seeds failures too.</summary>
internal sealed class Scenario
{
    private const int Disturbances = 8;
    private const int DeadlineMs = 180_000;

    private readonly Timeline timeline;
    private readonly Layout layout;
    private readonly SimulatedCluster cluster;
    private readonly List<Worker> workers = [];
    private readonly bool hasFailures;
    private bool isDraining;
    private int published;

    public Scenario(Timeline timeline)
    {
        this.timeline = timeline;
        layout = new(timeline);
        hasFailures = timeline.Chance(0.5);
        Ledger = new(timeline, layout) { ExpectsClaims = timeline.Chance(0.85), ReservesAhead = timeline.Seed % 4 == 1 };
        cluster = new(timeline, layout.Topology) { ReservesAhead = Ledger.ReservesAhead, ServicesVersion = Ledger.ExpectsClaims ? 1 : 0 };
    }

    public Ledger Ledger { get; }

    private List<Worker> Running => workers.FindAll(worker => worker is { IsClosing: false, Node.Process.HasExited: false });

    /// <summary>Returns the first violation, or null.</summary>
    public async Task<string?> RunAsync()
    {
        timeline.After(DeadlineMs, () => timeline.Fail($"the queues are stuck; missing: {string.Join(' ', Ledger.Missing.Take(9))}"));
        await timeline.RunUntilAsync(PlayAsync());
        return timeline.Violation;
    }

    public override string ToString() => $"{layout.Variant}{(hasFailures ? ", failures" : "")}{(Ledger.ExpectsClaims ? "" : ", upgrade")}";

    private async Task PlayAsync()
    {
        await StartAllAsync();
        cluster.Move(_ => true);
        await CheckCountAsync();
        var load = LoadAsync();
        for (var step = 0; step < Disturbances; step++)
        {
            await timeline.DelayAsync(timeline.Random.Next(timeline.Chance(0.3) ? 60 : 700));
            await DisturbAsync(timeline.Pick(cluster.Nodes));
            cluster.ServicesVersion |= timeline.Chance(0.15) ? 1 : 0;
        }

        isDraining = true;
        await load;
        await Task.WhenAll(Running.Select(worker => worker.CloseAsync()));
        foreach (var queue in layout.Dead.Append(layout.Work))
        {
            Start(new(timeline, Ledger, timeline.Pick(cluster.Nodes), queue, workers.Count) { IsEager = true });
        }

        while (Ledger.Missing.Any() || (layout.Variant != "stream" && await DescribeAsync() is not { Ready: 0, Unacknowledged: 0 }))
        {
            await timeline.DelayAsync(300);
        }
    }

    private Task StartAllAsync() => Task.WhenAll(Enumerable.Range(1, cluster.Nodes.Length).Select(cluster.StartAsync));

    private async Task<QueueStats> DescribeAsync() =>
        (await cluster.Nodes[0].Service.Outlets.Queues.Of(layout.Work).CallAsync(new DescribeQueue(IsUse: false))).Stats![0];

    /// <summary>Creates a backlog, which a new leader must count in full.</summary>
    private async Task CheckCountAsync()
    {
        var count = timeline.Pick(1, 20, 120);
        Publish(cluster.Nodes[0], layout.Work, count);
        while (Ledger.Confirmed.Count < count)
        {
            await timeline.DelayAsync(20);
        }

        cluster.Move(_ => true);
        await timeline.DelayAsync(20);
        if ((await DescribeAsync()).Ready is var ready && ready < count)
        {
            timeline.Fail($"a new leader has counted {ready} of {count} confirmed messages");
        }
    }

    private async Task LoadAsync()
    {
        for (; !isDraining; await timeline.DelayAsync(timeline.Random.Next(200)))
        {
            if (timeline.Pick(cluster.Nodes) is not { AcceptsClients: true, Process.IsPaused: false } node)
            {
                continue;
            }

            Publish(node, timeline.Pick(layout.Work, layout.Work, layout.Detour, null), timeline.Random.Next(1, 3));
            if (Running.Count < 3)
            {
                Start(new(timeline, Ledger, node, layout.Work, workers.Count)
                {
                    Prefetch = timeline.Random.Next(1, 6),
                    Polls = layout.Variant is "classic" or "quorum" or "priority" && timeline.Chance(0.2),
                });
            }
            else if (timeline.Chance(0.15) && Running.Find(worker => worker.Node == node) is { } leaving)
            {
                timeline.Watch(leaving.CloseAsync());
            }
        }
    }

    private void Start(Worker worker)
    {
        workers.Add(worker);
        worker.Start();
    }

    /// <param name="queue">Null for a delay.</param>
    private void Publish(SimulatedNode node, QueueDefinition? queue, int count)
    {
        var publisher = new MessagePublisher(node.Service.Outlets, null);
        foreach (var number in Enumerable.Range(published, count))
        {
            var properties = new MessageProperties
            {
                Priority = timeline.Pick<byte>(0, 0, 2, 5),
                Headers = queue is null ? FieldTable.Of((MessageRouter.DelayHeader, Layout.DelayMs)) : null,
            };
            var message = new QueueMessage("", "work", properties, BitConverter.GetBytes(number));
            var confirm = new Confirm(Ledger, number);
            if (layout.Work.Kind.HasBusOperations)
            {
                node.Service.Outlets.Queues.Of(queue ?? layout.Work).Call(
                    new SendToEntity(IsTransfer: false) { Messages = [message with { Origin = new(number, 7, 0, new byte[8]) }] },
                    (reply, _) => confirm.Complete(reply.Error is null ? PublishOutcome.Stored : PublishOutcome.Unknown));
            }
            else
            {
                publisher.Publish(
                    queue is null ? new() { Delays = { (Layout.Delayed, null) } } : new() { Queues = { queue } }, message, confirm);
            }
        }

        published += count;
        publisher.Flush();
    }

    private async Task DisturbAsync(SimulatedNode node)
    {
        var kind = hasFailures && timeline.Chance(0.35)
            ? timeline.Pick("crash", "crash", "pause")
            : timeline.Pick("move", "move", "move", "reset", "restart", "restart", "restart all", "full disk", "coordinator");
        timeline.Trace($"EVENT {kind}, node {node.Id}");
        switch (kind)
        {
            case "move":
                cluster.Move(_ => timeline.Chance(0.7));
                break;
            case "reset":
                node.Tunnels.ForEach(tunnel => tunnel.Break());
                break;
            case "full disk" or "coordinator":
                cluster.FullTopic = kind == "full disk" ? timeline.Pick([.. cluster.Partitions.Keys]) : null;
                cluster.IsCoordinatorFailing = kind == "coordinator";
                await timeline.DelayAsync(timeline.Random.Next(500));
                (cluster.FullTopic, cluster.IsCoordinatorFailing) = (null, false);
                break;
            case "restart":
                await StopAsync(node);
                await timeline.DelayAsync(timeline.Random.Next(500));
                await cluster.StartAsync(node.Id);
                break;
            case "restart all":
                foreach (var each in cluster.Nodes)
                {
                    await StopAsync(each);
                }

                await StartAllAsync();
                break;
            default:
                await FailAsync(node, isCrash: kind == "crash");
                break;
        }
    }

    private async Task StopAsync(SimulatedNode node)
    {
        node.AcceptsClients = false;
        await Task.WhenAll(workers.Where(worker => worker.Node == node).Select(worker => worker.CloseAsync()));
        timeline.Trace($"EVENT node {node.Id} stops");
        await node.StopAsync();
        cluster.Fence(node);
    }

    private async Task FailAsync(SimulatedNode node, bool isCrash)
    {
        node.HasFailed = node.MayBeFenced = true;
        Ledger.OnFailure(Running.Sum(worker => worker.Prefetch));
        if (isCrash)
        {
            node.Dispose();
            (timeline.Chance(0.5) ? node.Tunnels : []).ForEach(tunnel => tunnel.Break());
        }
        else
        {
            node.Process.Pause();
        }

        await timeline.DelayAsync(timeline.Random.Next(1500));
        Ledger.OnFailure(Running.Sum(worker => worker.Prefetch));
        cluster.Fence(node);
        await timeline.DelayAsync(timeline.Random.Next(1000));
        timeline.Trace($"EVENT node {node.Id} returns");
        if (isCrash)
        {
            node.Tunnels.ForEach(tunnel => tunnel.Break());
            await cluster.StartAsync(node.Id);
        }
        else
        {
            node.Process.Resume();
            cluster.Unfence(node);
        }
    }

    private sealed class Confirm(Ledger ledger, int number) : Publication
    {
        protected override void OnCompleted(PublishOutcome outcome, string? reason) =>
            _ = outcome == PublishOutcome.Stored && ledger.Confirmed.Add(number);
    }
}
