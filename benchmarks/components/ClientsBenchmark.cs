using System.Diagnostics;
using System.Globalization;
using System.Net;
using ActorBroker.Harness;
using ActorBroker.Model.Options;
using ActorBroker.Node;

namespace ActorBroker.Benchmarks;

/// <summary>
/// The verb <c>clients</c>: the client of this project beside Confluent.Kafka, against one node, with the same settings. They take turns, each time in a process of its own, whose processor time and
/// managed allocations are the client's alone. With <c>latency</c> only single records are produced.
/// </summary>
internal static class ClientsBenchmark
{
    public const string Ours = "actorbroker";
    public const string Theirs = "confluent";

    /// <summary>Not a client, and no part of the comparison: <see cref="SocketClient"/>.</summary>
    private const string Socket = "socket";

    private const int Rounds = 3;
    private const int Partitions = 3;

    public static int Run(bool isShort)
    {
        var directory = Scratch.Create("clients-");
        try
        {
            var address = new IPEndPoint(IPAddress.Loopback, FreePorts.One());
            var options = new BrokerOptions { Listeners = [new ListenerOptions { Port = address.Port }], Storage = new StorageOptions { DataDirs = [directory.FullName] } };
            var node = BrokerNode.StartAsync(options).Result;
            node.Ready.Wait();
            var figures = new Dictionary<string, Dictionary<string, List<double>>>();
            for (var round = 0; round < Rounds; round++)
            {
                foreach (var client in (string[])[Ours, Theirs, Socket])
                {
                    var topic = $"{client}-{round}";
                    BrokerCalls.CreateTopic(address, topic, Partitions, new Dictionary<string, string>());
                    Collect([client, $"{address}", topic, .. isShort || client == Socket ? (string[])["latency"] : []], figures);
                }
            }

            Print(figures);
            node.StopAsync().Wait();
            return 0;
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    /// <summary>One client in this process; prints a line for each figure, its name and its value with a tab between them.</summary>
    public static int RunPeer(string client, string servers, string topic, bool isShort)
    {
        using IClientUnderTest tested = client switch
        {
            Ours => new OurClient(servers, topic),
            Theirs => new ConfluentClient(servers, topic),
            _ => new SocketClient(servers, topic),
        };
        foreach (var (name, value) in ClientWork.Run(tested, isShort))
        {
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{name}\t{value}"));
        }

        return 0;
    }

    private static void Collect(string[] peer, Dictionary<string, Dictionary<string, List<double>>> figures)
    {
        var start = new ProcessStartInfo(Environment.ProcessPath!) { RedirectStandardOutput = true };
        foreach (var word in (string[])["clients-peer", .. peer])
        {
            start.ArgumentList.Add(word);
        }

        using var process = Process.Start(start)!;
        while (process.StandardOutput.ReadLine() is { } line)
        {
            if (line.Split('\t') is [var name, var value])
            {
                Console.Error.WriteLine($"{peer[0]}: {name} {value}"); // a run takes minutes where others are at work
                figures.TryAdd(name, new() { [Ours] = [], [Theirs] = [], [Socket] = [] });
                figures[name][peer[0]].Add(double.Parse(value, CultureInfo.InvariantCulture));
            }
        }

        process.WaitForExit();
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"{peer[0]} ended with {process.ExitCode}");
        }
    }

    private static void Print(Dictionary<string, Dictionary<string, List<double>>> figures)
    {
        Console.WriteLine($"{Environment.ProcessorCount} cores, .NET {Environment.Version}; medians of {Rounds} with their ranges");
        Console.WriteLine($"| measure | Confluent.Kafka | ActorBroker.Client | ratio | a socket alone |\n|---|---|---|---|---|");
        foreach (var (name, values) in figures)
        {
            var (ours, theirs) = (Median(values[Ours]), Median(values[Theirs]));
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"| {name} | {Range(values[Theirs])} | {Range(values[Ours])} | {ours / theirs:0.00} | {(values[Socket].Count == 0 ? "" : Range(values[Socket]))} |"));
        }
    }

    private static double Median(List<double> values) => values.Order().ElementAt(values.Count / 2);

    private static string Range(List<double> values) => string.Create(CultureInfo.InvariantCulture, $"{Median(values):0.###} ({values.Min():0.###} to {values.Max():0.###})");
}
