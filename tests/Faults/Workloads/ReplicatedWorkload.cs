using System.Collections.Concurrent;
using System.Net;
using ActorBroker.Client;
using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.FaultHarness;

/// <summary>
/// A pipelined, idempotent producer with acks=all and a reader for each partition, which follow its leader on raw sockets, without our
/// client. A message is a batch. What a reader has seen must stay at its offset, and all replicas must end up identical.
/// </summary>
/// <param name="flushMode">The topic's <c>flush.mode</c>; empty for the default.</param>
internal sealed class ReplicatedWorkload(Run run, BrokerCluster cluster, string flushMode)
    : Workload(flushMode is "" ? "replicated" : $"replicated-{flushMode}")
{
    private const int IntervalMs = 50;

    private static readonly int[] Partitions = [.. Enumerable.Range(0, PipelinedWorkload.Partitions)];

    private readonly Random random = new(run.Random.Next());
    private readonly ConcurrentDictionary<int, Leader> leaders = [];
    private readonly ConcurrentQueue<(string Id, long? Offset)> seen = [];
    private Task producers = Task.CompletedTask;
    private volatile bool isAudited;

    protected override Promise Promise => Promise.ExactlyOnce with { Order = Order.Sent };

    [Workloads("replicated")]
    public static Workload[] Create(Run run, BrokerCluster cluster, string flushMode = "") =>
        [new ReplicatedWorkload(run, cluster, flushMode)];

    /// <summary>Each producer has the number of its partition.</summary>
    public override IEnumerable<int> LanesOf(IReadOnlyList<int> available) => Partitions.Select(static id => (id * Partitions.Length) + id);

    /// <summary>Places the replicas on the first three nodes, so that a larger cluster can lose its other nodes.</summary>
    public override async Task CreateAsync()
    {
        // A node that restarts while most clocks are shifted has only its own clock, which may be more than a day behind.
        Dictionary<string, string?> configs = new()
        {
            ["min.insync.replicas"] = "2",
            ["retention.ms"] = "-1",
            ["message.timestamp.after.max.ms"] = $"{TimeSpan.FromDays(2).TotalMilliseconds}",
        };
        var replicas = Partitions.ToDictionary(
            static id => id, static IReadOnlyList<int> (id) => [.. Enumerable.Range(id, 3).Select(static node => (node % 3) + 1)]);
        var topic = new NewTopic(Name, -1, -1)
        {
            ReplicaAssignments = replicas,
            Configs = flushMode is "" ? configs : new(configs) { ["flush.mode"] = flushMode },
        };
        await using var admin = cluster.Nodes.CreateAdmin();
        (await admin.CreateTopicsAsync([topic]))[0].ThrowIfFailed();
    }

    public override Task RunAsync(CancellationToken stop)
    {
        var backoff = TimeSpan.FromMilliseconds(IntervalMs);
        producers = Task.WhenAll(Partitions.Select(id => new Producer(this, id, random.Next()))
            .Select(producer => StartThread(() => Produce(producer, stop))));
        return Task.WhenAll(
        [
            .. Partitions.Select(id => StartThread(() => Read(id, stop))),
            .. cluster.Nodes.Ids.Take(3).Select(id => SuperviseAsync($"watcher {id}", () => WatchAsync(id, stop), backoff, stop)),
        ]);
    }

    /// <summary>Stops the producers first, because the replicas are compared afterwards.</summary>
    public override async Task<IEnumerable<(string Id, long? Offset)>?> ReadStoredAsync()
    {
        isAudited = true;
        await producers.WaitAsync(run.Timeout / 2).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var shown = seen.ToArray();
        List<(string Id, long? Offset)> stored = [];
        foreach (var id in Partitions)
        {
            await Steps.RequireAsync($"partition {id} is read", () =>
            {
                using var connection = cluster.View.Connect(LeaderOf(id).Node, 60_000);
                stored.AddRange([.. PipelinedWorkload.ReadBatches(BrokerCalls.ReadToEnd(connection, Name, id, 0), id, OnAudited)]);
                return [];
            }, run.Timeout);
        }

        foreach (var (batch, offset) in shown.Except(stored))
        {
            Fail($"batch {batch} is no longer at offset {offset}, where a reader saw it");
        }

        return stored;
    }

    public override async Task CheckAsync(bool isFinal)
    {
        TopicPartition[] partitions = [.. Partitions.Select(id => new TopicPartition(Name, id))];
        (await ClusterView.CompareAsync(() => cluster.View.ReadReplicas(partitions), run.Timeout, isGrowing: !isFinal)).ForEach(Fail);
        await (isFinal ? producers.WaitAsync(run.Timeout) : Task.CompletedTask);
    }

    private static Task StartThread(Action action) => Task.Factory.StartNew(action, TaskCreationOptions.LongRunning);

    private Leader LeaderOf(int partition) => leaders.GetValueOrDefault(partition) is { Node: > 0 } leader
        ? leader
        : throw new IOException($"{Name}-{partition} has no leader");

    /// <summary>Ignores older epochs, as clients do, because an isolated leader still reports itself.</summary>
    private async Task WatchAsync(int node, CancellationToken stop)
    {
        using var connection = cluster.View.Connect(node);
        var request = new MetadataRequest { Topics = [new() { Name = Name }], AllowAutoTopicCreation = false };
        while (true)
        {
            foreach (var state in connection.Call<MetadataResponse>(request, BrokerCalls.MetadataVersion).Topics[0].Partitions)
            {
                var leader = new Leader(state.LeaderId, state.LeaderEpoch);
                leaders.AddOrUpdate(state.PartitionIndex, leader, (_, known) => leader.Epoch >= known.Epoch ? leader : known);
            }

            await Task.Delay(IntervalMs, stop);
        }
    }

    private void Produce(Producer producer, CancellationToken stop)
    {
        producer.Run(() => isAudited, stop);
        if (!isAudited && !stop.IsCancellationRequested)
        {
            Fail("a producer has ended on an error that no fault justifies");
        }
    }

    private void Read(int partition, CancellationToken stop)
    {
        try
        {
            foreach (var batch in PipelinedWorkload.ReadBatches(Follow(partition, stop), partition, onBatch: null))
            {
                seen.Enqueue(batch);
                History.Deliver(batch.Id);
            }
        }
        catch (InvalidDataException error)
        {
            Fail($"the reader of partition {partition}: {error.Message}");
        }
    }

    /// <summary>Returns a partition's records as they arrive.</summary>
    private IEnumerable<(long, byte[])> Follow(int partition, CancellationToken stop)
    {
        (Leader Leader, WireConnection Connection)? current = null;
        var next = 0L;
        while (!stop.WaitHandle.WaitOne(IntervalMs))
        {
            foreach (var record in Fetch().Where(record => record.Offset >= next))
            {
                next = record.Offset + 1;
                yield return record;
            }
        }

        List<(long Offset, byte[] Value)> Fetch()
        {
            try
            {
                var leader = LeaderOf(partition);
                current ??= (leader, cluster.View.Connect(leader.Node));
                var response = current.Value.Leader == leader
                    ? BrokerCalls.Fetch(current.Value.Connection, Name, partition, next, 1 << 20, leader.Epoch)
                    : throw new IOException("the leader has changed");
                return response.ErrorCode switch
                {
                    ErrorCode.None => TestBatch.Parse(response.Records?.ToArray()),
                    ErrorCode.OffsetOutOfRange when LeaderOf(partition) == leader =>
                        throw new InvalidDataException($"{leader} lacks records before offset {next}, which were read"),
                    var error => throw new IOException($"{error}"),
                };
            }
            catch (IOException error)
            {
                LogError($"reader {partition}", error);
                current?.Connection.Dispose();
                current = null;
                return [];
            }
        }
    }

    private IPEndPoint AddressOf(Leader leader) => cluster.Nodes.EndPointOf(leader.Node);

    private sealed record Leader(int Node, int Epoch);

    private sealed class Producer(ReplicatedWorkload workload, int partition, int seed)
        : PipelinedProducer(partition, new(IPAddress.None, 0), workload.History, seed)
    {
        private const int PaceMs = 10;

        private readonly int partition = partition;
        private Leader? leader;

        protected override string Topic => workload.Name;

        protected override short Acks => -1;

        protected override IPEndPoint FindLeader()
        {
            Thread.Sleep(IntervalMs);
            leader = workload.LeaderOf(partition);
            return workload.AddressOf(leader);
        }

        protected override int ChoosePartition() => partition;

        /// <summary>An <see cref="IOException"/> makes the producer send its pending batches again.</summary>
        protected override ProduceResponse Receive(WireConnection connection)
        {
            Thread.Sleep(PaceMs);
            while (!connection.AwaitInput(IntervalMs))
            {
                if (workload.LeaderOf(partition).Node != leader!.Node)
                {
                    throw new IOException("the leader has changed");
                }
            }

            var response = base.Receive(connection);
            return response.Responses[0].PartitionResponses[0].ErrorCode is ErrorCode.NotEnoughReplicas or ErrorCode.RequestTimedOut
                or ErrorCode.NotEnoughReplicasAfterAppend or ErrorCode.KafkaStorageError or ErrorCode.FencedLeaderEpoch
                ? throw new IOException("the leader cannot append now")
                : response;
        }
    }
}
