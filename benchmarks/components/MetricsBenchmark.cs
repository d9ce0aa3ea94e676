using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Net;
using ActorBroker.Harness;
using ActorBroker.Model.Metrics;
using ActorBroker.Model.Options;
using ActorBroker.Node;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Benchmarks;

/// <summary>
/// What counting costs: each way to count by itself, and produce requests to a node whose metrics are collected beside those to one that tells nobody. The two take turns, and processor time is compared,
/// so that what else the machine does matters little; the client's part is in it.
/// </summary>
internal static class MetricsBenchmark
{
    private const int Rounds = 7;
    private const int Times = 5_000_000;
    private const int Requests = 10_000;
    private const int Turns = 21;

    public static int Run()
    {
        using var meters = new NodeMeters();
        var meter = meters.Create("Benchmark");
        var (tally, durations, counter) = (new Tally(), new Durations(), meter.CreateCounter<long>("counter"));
        using var listener = new MeterListener { InstrumentPublished = static (instrument, listener) => Listen(instrument, listener) };
        var sum = 0L;
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => Interlocked.Add(ref sum, value));
        listener.Start();
        Figures.Report("add to a tally", "ns", Figures.Measure(Rounds, () => Time(() => tally.Add(1))));
        Figures.Report("add a time", "ns", Figures.Measure(Rounds, () => Time(() => durations.Add(0, 1_000_000))));
        Figures.Report("take the time", "ns", Figures.Measure(Rounds, () => Time(static () => Stopwatch.GetTimestamp())));
        Figures.Report(".NET's counter, listened to", "ns", Figures.Measure(Rounds, () => Time(() => counter.Add(1))));

        var (off, on) = (new Subject(collected: false), new Subject(collected: true));
        var pairs = Enumerable.Range(0, Turns).Select(turn => turn % 2 == 0 ? (Off: off.Produce(), On: on.Produce()) : Swap((on.Produce(), off.Produce()))).Skip(1).ToList();
        Figures.Report("produce request, metrics off", "us CPU", [.. pairs.Select(static pair => pair.Off)]);
        Figures.Report("produce request, metrics on", "us CPU", [.. pairs.Select(static pair => pair.On)]);
        Figures.Report("on / off", "", [.. pairs.Select(static pair => pair.On / pair.Off)]);
        off.Stop();
        on.Stop();
        return 0;
    }

    private static (double Off, double On) Swap((double On, double Off) pair) => (pair.Off, pair.On);

    private static void Listen(Instrument instrument, MeterListener listener)
    {
        if (instrument.Meter.Name == "Benchmark")
        {
            listener.EnableMeasurementEvents(instrument);
        }
    }

    private static double Time(Action action)
    {
        var start = Stopwatch.GetTimestamp();
        for (var i = 0; i < Times; i++)
        {
            action();
        }

        return Stopwatch.GetElapsedTime(start).TotalNanoseconds / Times;
    }

    /// <summary>A node with one topic, and a client that writes to it.</summary>
    private sealed class Subject
    {
        private const string Topic = "t";

        private readonly DirectoryInfo directory = Scratch.Create("metrics-");
        private readonly byte[] batch = TestBatch.Build([new byte[1000]], -1, -1, -1, 1_700_000_000_000);
        private readonly BrokerNode node;
        private readonly WireConnection client;

        public Subject(bool collected)
        {
            var address = new IPEndPoint(IPAddress.Loopback, FreePorts.One());
            node = BrokerNode.StartAsync(new BrokerOptions
            {
                Listeners = [new ListenerOptions { Port = address.Port }],
                Storage = new StorageOptions { DataDirs = [directory.FullName] },
                Metrics = new MetricsOptions { Listener = collected ? new HostPort("127.0.0.1", 0) : null },
            }).Result;
            node.Ready.Wait();
            BrokerCalls.CreateTopic(address, Topic, 1, new Dictionary<string, string>());
            client = new WireConnection(address, 60_000);
        }

        /// <returns>Microseconds of processor time for each request.</returns>
        public double Produce()
        {
            var before = Environment.CpuUsage.TotalTime;
            for (var i = 0; i < Requests; i++)
            {
                client.Call<ProduceResponse>(BrokerCalls.Produce(Topic, 0, batch, acks: 1), BrokerCalls.ProduceVersion);
            }

            return (Environment.CpuUsage.TotalTime - before).TotalMicroseconds / Requests;
        }

        public void Stop()
        {
            client.Dispose();
            node.StopAsync().Wait();
            directory.Delete(recursive: true);
        }
    }
}
