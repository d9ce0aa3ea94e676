using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Three processes of an exactly-once application, which joins orders with payments and aggregates them in windows. A
/// message is a pair that the join must emit, and a lane is its partition. The audit compares the aggregates with
/// <see cref="ShopModel"/>.
/// </summary>
internal sealed class ShopWorkload(Run run, StreamsCluster site) : Workload("streams-shop")
{
    private const int Partitions = 4;
    private const int OrdersPerRound = 10;
    private const int OrderIntervalMs = 10;
    private const int PaymentDelayOrders = 300;

    private static readonly string[] Inputs = ["orders", "payments"];

    private readonly ShopModel model = new();
    private readonly ConcurrentQueue<string> aggregates = [];
    private readonly Random random = new(run.Random.Next());
    private Task producing = Task.CompletedTask;
    private volatile bool isProducing = true;

    public List<StreamsInstance> Instances { get; } =
        [.. Enumerable.Range(1, 3).Select(id => new StreamsInstance(site.Nodes.Bootstrap, id, site.Nodes.Directory, site.Protocol))];

    protected override Promise Promise => Promise.ExactlyOnce;

    [Workloads("streams-shop")]
    public static Workload[] Create(Run run, StreamsCluster site) => [new ShopWorkload(run, site)];

    public override IEnumerable<int> LanesOf(IReadOnlyList<int> available) => Enumerable.Range(0, Partitions);

    public override async Task CreateAsync()
    {
        await using var admin = site.Nodes.CreateAdmin();
        var topics = Inputs.Concat(["pairs", "totals", "baskets"]).Select(static name => new NewTopic(name, Partitions));
        await Retry.UntilAsync("the topics exist", async () =>
            (await admin.CreateTopicsAsync(topics)).All(static result => result.Error is ErrorCode.None or ErrorCode.TopicAlreadyExists));
        await Retry.UntilDoneAsync("the topics have leaders", () => EndsOfAsync(admin, Inputs));
        Instances.ForEach(static instance => instance.Start());
        await Retry.UntilAsync("every instance runs a task", () => Instances.TrueForAll(static instance => instance.HasRunTask));
        var protocol = (await admin.DescribeGroupsAsync([ShopTopology.ApplicationId]))[0].Type;
        History.Expect(protocol == site.Protocol, $"the group uses the {protocol} protocol instead of {site.Protocol}");
    }

    public override Task RunAsync(CancellationToken stop)
    {
        producing = Task.Run(() => ProduceAsync(stop), stop);
        return ConsumeAsync(stop);
    }

    /// <summary>
    /// Reports the processes that have exited by themselves. The caller must not be injecting a fault.
    /// </summary>
    public void CheckInstances()
    {
        History.ExpectNone(Instances.Where(static one => one.HasCrashed).Select(static one => one.Name), "instances have exited");
        History.ExpectNone(site.Launcher.Processes.Where(static one => !one.IsAlive).Select(static one => one.Id), "brokers have exited");
    }

    /// <summary>Ends the input and the application, so that the output is final.</summary>
    public override async Task<IEnumerable<(string Id, long? Offset)>?> ReadStoredAsync()
    {
        CheckInstances();
        isProducing = false;
        await producing;
        await using var admin = site.Nodes.CreateAdmin();
        await AwaitCommittedAsync(admin, Inputs);
        var topics = (await admin.ListTopicsAsync()).Select(static topic => topic.Name);
        await AwaitCommittedAsync(admin, [topics.Single(static name => name.EndsWith("-repartition", StringComparison.Ordinal))]);
        await Task.WhenAll(Instances.Select(static instance => instance.StopAsync()));

        var (counts, baskets) = (await ReadAsync(admin, "totals"), await ReadAsync(admin, "baskets"));
        History.ExpectNone(aggregates.Except(counts.Concat(baskets).Select(ResultOf)), "results that were read are no longer stored");
        var totals = counts.GroupBy(static one => one.KeyText, static one => long.Parse(one.ValueText!)).ToList();
        var regressed = totals.Where(static window => window.Zip(window.Skip(1)).Any(static step => step.Second <= step.First));
        History.ExpectNone(regressed.Select(static window => window.Key), "counts repeat or decrease");
        Compare("final counts", [.. model.Totals], totals.ConvertAll(static window => $"{window.Key}={window.Last()}"));
        Compare("closed windows", [.. model.Baskets], baskets.ConvertAll(ResultOf));
        var pairs = (await ReadAsync(admin, "pairs")).ConvertAll(ResultOf);
        History.ExpectNone(History.Acknowledged.Except(pairs), "pairs are missing from the final output");
        return pairs.Select(static pair => (pair, (long?)null));
    }

    private static string ResultOf(ConsumeResult record) => $"{record.KeyText}={record.ValueText}";

    private static IEnumerable<TopicPartition> PartitionsOf(params string[] topics) =>
        topics.SelectMany(static _ => Enumerable.Range(0, Partitions), static (topic, number) => new TopicPartition(topic, number));

    private static Task<IReadOnlyList<OffsetListing>> EndsOfAsync(KafkaAdmin admin, string[] topics, bool readCommitted = false) =>
        admin.ListOffsetsAsync(PartitionsOf(topics).ToDictionary(static one => one, static _ => OffsetSpec.Latest), readCommitted);

    private static Task AwaitCommittedAsync(KafkaAdmin admin, string[] topics) => Retry.UntilAsync($"{topics[0]} is processed", async () =>
    {
        var ends = await EndsOfAsync(admin, topics);
        var committed = await admin.ListGroupOffsetsAsync(ShopTopology.ApplicationId);
        return ends.All(end => committed.Any(offset => offset.Partition == end.Partition && offset.Offset == end.Offset));
    });

    private async Task<List<ConsumeResult>> ReadAsync(KafkaAdmin admin, string topic)
    {
        await Retry.UntilAsync($"{topic} has no open transaction", async () =>
            (await EndsOfAsync(admin, [topic], readCommitted: true)).Sum(static end => end.Offset)
            == (await EndsOfAsync(admin, [topic])).Sum(static end => end.Offset));
        return await ServiceClient.ConsumeAllAsync(site.Nodes.Bootstrap, topic, CancellationToken.None, onRecord: OnAudited);
    }

    private void Compare(string results, List<string> expected, List<string> found)
    {
        History.ExpectNone(expected.Except(found), $"{results} are missing");
        History.ExpectNone(found.Except(expected), $"{results} differ from the model");
        History.ExpectNone(found.Repeats(), $"{results} are repeated");
    }

    private async Task ProduceAsync(CancellationToken stop)
    {
        await using var producer = new KafkaProducer(
            new ProducerOptions { BootstrapServers = site.Nodes.Bootstrap, RequestTimeoutMs = 5000, DeliveryTimeoutMs = 600_000 });
        var timeMs = DateTimeOffset.UtcNow.AddMinutes(-10).ToUnixTimeMilliseconds();
        List<ShopEvent> orders = [];
        var stored = Task.CompletedTask;
        while (isProducing)
        {
            List<(string Id, int Lane)> pairs = [];
            List<(string Topic, ShopEvent Input)> round = [];
            for (var index = 0; index < OrdersPerRound; index++)
            {
                timeMs += OrderIntervalMs;
                var order = new ShopEvent(random.Next(ShopModel.Customers), orders.Count, timeMs);
                orders.Add(order);

                // Payments arrive out of order, and often after their order's task has moved.
                var paid = orders[^random.Next(1, Math.Min(orders.Count, PaymentDelayOrders) + 1)];
                var payment = new ShopEvent(paid.Customer, order.Id, paid.TimeMs + random.Next(-3000, 500));
                pairs.AddRange(model.AddOrder(order).Select(pair => (pair, order.Customer % Partitions)));
                pairs.AddRange(model.AddPayment(payment).Select(pair => (pair, payment.Customer % Partitions)));
                round.AddRange(("orders", order), ("payments", payment));
            }

            pairs.ForEach(pair => History.Send(pair.Lane, pair.Id));
            stored = AcknowledgeAsync(pairs, Task.WhenAll([stored, .. round.Select(one => SendAsync(one.Topic, one.Input))]));
            await Task.Delay(OrdersPerRound * OrderIntervalMs, stop);
        }

        // These orders match no payment, and close all earlier windows.
        var closing = Enumerable.Range(ShopModel.Customers, Partitions)
            .Select(customer => SendAsync("orders", new(customer, -1, timeMs + (2 * ShopTopology.WindowMs))));
        await Task.WhenAll([stored, .. closing]);

        Task SendAsync(string topic, ShopEvent input) => producer.ProduceAsync(new ProducerRecord(topic, $"{input.Customer}", $"{input.Id}")
        {
            TimestampMs = input.TimeMs,
            Partition = input.Customer % Partitions,
        }, stop);
    }

    /// <summary>A pair is owed once its round and all earlier ones are stored.</summary>
    private async Task AcknowledgeAsync(List<(string Id, int Lane)> pairs, Task stored)
    {
        await stored;
        pairs.ForEach(pair => History.Acknowledge(pair.Id));
    }

    private async Task ConsumeAsync(CancellationToken stop)
    {
        await using var consumer = new KafkaConsumer(new ConsumerOptions
        {
            BootstrapServers = site.Nodes.Bootstrap,
            ReadCommitted = true,
            RequestTimeoutMs = 5000,
            AutoOffsetReset = AutoOffsetReset.None,
        });
        consumer.Assign(PartitionsOf("pairs", "totals", "baskets").Select(static partition => KeyValuePair.Create(partition, 0L)));
        await SuperviseAsync("reader", async () =>
        {
            while (true)
            {
                try
                {
                    var record = await consumer.ConsumeAsync(stop);
                    if (record.Partition.Topic == "pairs")
                    {
                        History.Deliver(ResultOf(record));
                    }
                    else
                    {
                        aggregates.Enqueue(ResultOf(record));
                    }
                }
                catch (KafkaException error) when (!error.IsRetriable)
                {
                    throw new AnomalyException(error.Message);
                }
            }
        }, TimeSpan.FromSeconds(1), stop);
    }
}
