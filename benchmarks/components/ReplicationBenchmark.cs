using System.Diagnostics;
using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Node;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Benchmarks;

/// <summary>
/// A cluster of three nodes in one process; three partitions with three replicas each, one led by each node; every leader is kept
/// busy with appends that want all replicas. CPU is that of all three nodes. Medians of three.
/// </summary>
internal static class ReplicationBenchmark
{
    private const int Rounds = 3;
    private const int Nodes = 3;
    private const long RoundBytes = 1L << 30;

    private static readonly HostPort AnyPort = new("127.0.0.1", 0);

    public static int Run(string? directory)
    {
        var root = Directory.CreateDirectory(Path.Combine(directory ?? Path.GetTempPath(), $"replication-benchmark-{Environment.ProcessId}"));
        try
        {
            Console.WriteLine($"{Environment.ProcessorCount} cores, .NET {Environment.Version}; {Nodes} nodes in one process, replication factor {Nodes}, acks=all, files in {root.Parent}, medians of {Rounds}");
            Console.WriteLine($"{"",-34} {"MB/s",8} {"CPU s/GB",10} {"appends/s",12}");
            foreach (var (batchBytes, inFlight) in (ReadOnlySpan<(int, int)>)[(64 << 10, 8), (16 << 10, 8), (16 << 10, 32)])
            {
                using var cluster = new BenchCluster(root);
                Measure(cluster, batchBytes, inFlight, RoundBytes / 4);
                (double Rate, double Cpu)[] rounds = [.. Enumerable.Range(0, Rounds).Select(_ => Measure(cluster, batchBytes, inFlight, RoundBytes))];
                double[] rates = [.. rounds.Select(round => round.Rate).Order()];
                double[] cpu = [.. rounds.Select(round => round.Cpu).Order()];
                Console.WriteLine(
                    $"{$"{batchBytes >> 10} KiB, {inFlight} in flight a leader",-34} {rates[Rounds / 2],8:0} {cpu[Rounds / 2],10:0.0} {rates[Rounds / 2] * 1e6 / batchBytes,12:0}   ({rates[0]:0} to {rates[^1]:0} MB/s, {cpu[0]:0.0} to {cpu[^1]:0.0} s/GB)");
            }
        }
        finally
        {
            root.Delete(recursive: true);
        }

        return 0;
    }

    /// <summary>Returns the CPU time of all three nodes for one append, in nanoseconds: the median of the rounds after a warm-up.</summary>
    public static double MeasureCpuNsPerAppend(int batchBytes, int inFlight)
    {
        const int Appends = 150_000;
        var root = Directory.CreateTempSubdirectory("replication-benchmark-");
        try
        {
            using var cluster = new BenchCluster(root);
            var bytes = (long)Appends * batchBytes;
            Measure(cluster, batchBytes, inFlight, bytes);
            var rounds = Enumerable.Range(0, Rounds).Select(_ => Measure(cluster, batchBytes, inFlight, bytes).CpuSecondsPerGigabyte);
            return rounds.Order().ElementAt(Rounds / 2) * batchBytes;
        }
        finally
        {
            root.Delete(recursive: true);
        }
    }

    private static (double MegabytesPerSecond, double CpuSecondsPerGigabyte) Measure(BenchCluster cluster, int batchBytes, int inFlight, long bytes)
    {
        using var done = new CountdownEvent(Nodes * inFlight);
        using var process = Process.GetCurrentProcess();
        var left = bytes / batchBytes;
        var cpu = process.TotalProcessorTime;
        var started = Stopwatch.GetTimestamp();
        foreach (var partition in cluster.Led)
        {
            for (var i = 0; i < inFlight; i++)
            {
                new RepeatedAppend(partition, batchBytes, () => Interlocked.Decrement(ref left) >= 0, done).Send();
            }
        }

        done.Wait();
        var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        process.Refresh();
        return (bytes / seconds / 1e6, (process.TotalProcessorTime - cpu).TotalSeconds / (bytes / 1e9));
    }

    /// <summary>Sends its batch again as soon as it is acknowledged.</summary>
    private sealed class RepeatedAppend : Append
    {
        private readonly Partition partition;
        private readonly Func<bool> more;
        private readonly CountdownEvent done;

        public RepeatedAppend(Partition partition, int bytes, Func<bool> more, CountdownEvent done)
        {
            (this.partition, this.more, this.done) = (partition, more, done);
            using var builder = new RecordBatchBuilder();
            var value = new byte[1000];
            for (var size = 0; size + value.Length < bytes - 500; size += value.Length + 12)
            {
                Random.Shared.NextBytes(value);
                builder.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), default, value);
            }

            Batches = builder.BuildArray();
            Acks = RequiredAcks.All;
        }

        public void Send() => partition.Append(this);

        public override void Complete(in AppendOutcome outcome)
        {
            if (outcome.Error != ReplicaError.None)
            {
                throw new InvalidOperationException($"an append failed: {outcome.Error} {outcome.Message}");
            }

            if (more())
            {
                Send();
            }
            else
            {
                done.Signal();
            }
        }
    }

    /// <summary>Whole nodes, whose partitions get the appends without a connection of a client between.</summary>
    private sealed class BenchCluster : IDisposable
    {
        private const string Topic = "t";

        private readonly DirectoryInfo directory;
        private readonly BrokerNode[] nodes;

        public BenchCluster(DirectoryInfo root)
        {
            directory = root.CreateSubdirectory(Guid.NewGuid().ToString("N"));
            VoterOptions[] voters = [.. FreePorts.Some(Nodes).Select((port, index) => new VoterOptions(new NodeId(index + 1), new HostPort("127.0.0.1", port)))];
            nodes = Task.WhenAll(voters.Select(voter => BrokerNode.StartAsync(OptionsOf(voter, voters)))).Result;
            Task.WhenAll(nodes.Select(node => node.Ready)).Wait();
            BrokerCalls.RequestTopic(nodes[0].Listeners[0].Address, Topic, Nodes, Nodes, new Dictionary<string, string>());
            Led = [.. Enumerable.Range(0, Nodes).Select(LeaderOf)];
        }

        /// <summary>The partitions, each on the node that leads it.</summary>
        public IReadOnlyList<Partition> Led { get; }

        public void Dispose()
        {
            Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask())).Wait();
            directory.Delete(recursive: true);
        }

        private BrokerOptions OptionsOf(VoterOptions self, VoterOptions[] voters) => new()
        {
            Node = new NodeOptions { Id = self.Id },
            Listeners = [new ListenerOptions { Port = 0 }],
            Cluster = new ClusterOptions { Voters = voters, Listener = self.Address, Advertised = self.Address, Links = new LinkSettings { Listener = AnyPort, Advertised = AnyPort } },
            Storage = new StorageOptions { DataDirs = [Path.Combine(directory.FullName, self.Id.ToString())] },
        };

        private Partition LeaderOf(int index)
        {
            Partition? leader = null;
            Eventually.Holds(() => (leader = nodes.Select(node => node.Parts!.Broker.Partitions.Find(Topic, index)).FirstOrDefault(static partition => partition is { IsServing: true })) is not null).Wait();
            return leader!;
        }
    }
}
