using ActorBroker.Faults.Machine;

namespace ActorBroker.Faults.Brokers;

/// <summary>Producers and readers of one topic, whose history is judged in the end.</summary>
internal sealed class Workload : IFaultedLoad, IDisposable
{
    private const int Partitions = 6;
    private const int PaceMs = 8;
    private readonly BrokerCluster cluster;
    private readonly string topic;
    private readonly List<ReplicatedProducer> producers;
    private readonly List<LiveReader> readers;

    /// <summary>Creates the topic and starts to write and read.</summary>
    public Workload(BrokerCluster cluster, string topic, Random random, IReadOnlyDictionary<string, string>? configs = null)
    {
        this.cluster = cluster;
        this.topic = topic;
        Watch = new MetadataWatch(cluster.EndPoints, topic, Partitions);
        cluster.CreateTopics([topic], Partitions, configs ?? new Dictionary<string, string>());
        AwaitWhole("the topic is created");
        producers = [.. Enumerable.Range(0, Partitions).Select(i => new ReplicatedProducer(i, topic, i, Watch, [.. cluster.EndPoints.Values], random.Next(), PaceMs))];
        readers = [.. Enumerable.Range(0, Partitions).Select(i => new LiveReader(topic, i, Watch))];
        producers.ForEach(static producer => producer.Start());
        readers.ForEach(static reader => reader.Start());
        AwaitProgress();
    }

    public MetadataWatch Watch { get; }

    public string Topic => topic;

    public TimeSpan AwaitProgress(TimeSpan? limit = null)
    {
        var sinceUs = SharedClock.NowUs;
        Patience.Await("each producer gets acknowledgements", limit ?? BrokerCluster.Patient, () =>
        {
            CheckFailures();
            return producers.TrueForAll(producer => producer.LastAckUs > sinceUs);
        }, () => $"{string.Join("; ", producers.Where(producer => producer.LastAckUs <= sinceUs).Select(static p => $"partition {p.Partition}: {p.Obstacle ?? "no answer"}"))}; {Watch}");
        return TimeSpan.FromMicroseconds(SharedClock.NowUs - sinceUs);
    }

    public void AwaitWhole(string after) => Patience.Await($"all replicas are in sync after: {after}", BrokerCluster.Patient, () => Watch.IsWhole(cluster.Size), Watch.ToString);

    /// <summary>Longest time between two acknowledgements of one producer since a time.</summary>
    public TimeSpan LongestGap() =>
        TimeSpan.FromMicroseconds(producers.Max(static producer => producer.Promises.Zip(producer.Promises.Skip(1), static (a, b) => b.TimeUs - a.TimeUs).DefaultIfEmpty(0).Max()));

    /// <summary>Stops the load, judges the history, and says what there was.</summary>
    public string Judge()
    {
        producers.ForEach(static producer => producer.Stop(BrokerCluster.Patient));
        AwaitWhole("the load has ended");
        readers.ForEach(static reader => reader.Stop());
        CheckFailures();
        List<string> problems = [];
        for (var partition = 0; partition < Partitions; partition++)
        {
            problems.AddRange(Judge(partition));
        }

        return problems.Count == 0
            ? $"{producers.Sum(static producer => producer.Promises.Sum(static promise => promise.Count))} records acknowledged, {readers.Sum(static reader => reader.Seen.Count)} read meanwhile, the same at {cluster.Size} replicas, longest gap {LongestGap().TotalSeconds:0.00} s"
            : throw new FaultException($"{problems.Count} problems: {string.Join("; ", problems.Take(4))}");
    }

    public void Dispose()
    {
        readers.ForEach(static reader => reader.Stop());
        producers.ForEach(static producer => producer.Stop(TimeSpan.Zero));
        Watch.Dispose();
    }

    /// <summary>What its leader has against what was promised, and what every other replica has against its leader.</summary>
    private IEnumerable<string> Judge(int partition)
    {
        var history = new ReplicatedHistory(topic);
        var leader = Watch.LeaderOf(partition)!.Value;
        var log = history.Read(leader.Address, partition);
        var content = new ReplicaContent(topic, partition);
        return
        [
            .. history.Judge(log, partition, producers.Where(producer => producer.Partition == partition), readers[partition]),
            .. cluster.EndPoints.Where(node => node.Key != leader.Node).Select(node => content.Compare(node.Key, node.Value, log)).OfType<string>(),
        ];
    }

    private void CheckFailures()
    {
        if (producers.Select(static producer => producer.Failure).Concat(readers.Select(static reader => reader.Failure)).OfType<string>().FirstOrDefault() is { } failure)
        {
            throw new FaultException(failure);
        }
    }
}
