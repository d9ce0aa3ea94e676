using System.Diagnostics;
using System.Net;
using ActorBroker.Harness;
using ActorBroker.Model.Options;
using ActorBroker.Node;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Benchmarks;

/// <summary>
/// One partition that a producer appends to while consumers wait for it, each with a connection of its own: consumers that want more bytes than come, and
/// consumers that each append wakes. All in one process, so that the clients' part is in the figures, too. Medians of three.
/// </summary>
internal static class FetchWaitsBenchmark
{
    private const string Topic = "t";
    private const int Consumers = 1000;
    private const int Appends = 2000;
    private const int Wakes = 20;
    private const int Rounds = 3;

    /// <summary>More than all appends together.</summary>
    private const int Plenty = 50_000_000;

    public static int Run()
    {
        var directory = Scratch.Create("fetch-waits-");
        try
        {
            var address = new IPEndPoint(IPAddress.Loopback, FreePorts.One());
            var options = new BrokerOptions { Listeners = [new ListenerOptions { Port = address.Port }], Storage = new StorageOptions { DataDirs = [directory.FullName] } };
            var node = BrokerNode.StartAsync(options).Result;
            node.Ready.Wait();
            BrokerCalls.CreateTopic(address, Topic, 1, new Dictionary<string, string>());
            Console.WriteLine($"{Environment.ProcessorCount} cores, .NET {Environment.Version}; medians of {Rounds}");
            using var producer = new WireConnection(address, 60_000);
            Figures.Report("append, nobody waits", "us", Figures.Measure(Rounds, () => Append(producer)));
            MeasureWaiting(address, producer);
            node.StopAsync().Wait();
            return 0;
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static void MeasureWaiting(IPEndPoint address, WireConnection producer)
    {
        var consumers = Enumerable.Range(0, Consumers).Select(_ => new WireConnection(address, 60_000)).ToList();
        try
        {
            Fetch(consumers, End(producer), Plenty);
            Figures.Report($"append, {Consumers} wait for more", "us", Figures.Measure(Rounds, () => Append(producer)));
        }
        finally
        {
            consumers.ForEach(consumer => consumer.Dispose());
        }

        consumers = [.. Enumerable.Range(0, Consumers).Select(_ => new WireConnection(address, 60_000))];
        Figures.Report($"append that wakes {Consumers}", "ms", Figures.Measure(Rounds, () => Wake(consumers, producer)));
        consumers.ForEach(consumer => consumer.Dispose());
    }

    /// <returns>Microseconds for each append.</returns>
    private static double Append(WireConnection producer)
    {
        var batch = TestBatch.Build([new byte[1000]], -1, -1, -1, 1_700_000_000_000);
        var started = Stopwatch.GetTimestamp();
        for (var i = 0; i < Appends; i++)
        {
            Produce(producer, batch);
        }

        return Stopwatch.GetElapsedTime(started).TotalMicroseconds / Appends;
    }

    /// <returns>Milliseconds from an append until all consumers have it and wait again.</returns>
    private static double Wake(List<WireConnection> consumers, WireConnection producer)
    {
        var batch = TestBatch.Build([new byte[1000]], -1, -1, -1, 1_700_000_000_000);
        var end = End(producer);
        Fetch(consumers, end, minBytes: 1);
        var started = Stopwatch.GetTimestamp();
        for (var i = 0; i < Wakes; i++)
        {
            Produce(producer, batch);
            consumers.ForEach(static consumer => consumer.ReceiveFrame());
            Fetch(consumers, ++end, minBytes: 1);
        }

        var elapsed = Stopwatch.GetElapsedTime(started);
        Produce(producer, batch);
        consumers.ForEach(static consumer => consumer.ReceiveFrame());
        return elapsed.TotalMilliseconds / Wakes;
    }

    private static void Produce(WireConnection producer, byte[] batch)
    {
        var answer = producer.Call<ProduceResponse>(BrokerCalls.Produce(Topic, 0, batch, acks: 1), BrokerCalls.ProduceVersion).Responses[0].PartitionResponses[0];
        if (answer.ErrorCode != ErrorCode.None)
        {
            throw new InvalidOperationException($"an append failed: {answer.ErrorCode}");
        }
    }

    private static long End(WireConnection connection) => BrokerCalls.Fetch(connection, Topic, 0, 0, 1).HighWatermark;

    private static void Fetch(List<WireConnection> consumers, long offset, int minBytes)
    {
        var request = new FetchRequest
        {
            MaxWaitMs = 300_000,
            MinBytes = minBytes,
            MaxBytes = int.MaxValue,
            Topics = [new() { Topic = Topic, Partitions = [new() { Partition = 0, CurrentLeaderEpoch = -1, FetchOffset = offset, PartitionMaxBytes = int.MaxValue }] }],
        };
        consumers.ForEach(consumer => consumer.Send(request, BrokerCalls.FetchVersion));
    }
}
