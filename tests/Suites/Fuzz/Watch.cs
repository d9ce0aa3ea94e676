using System.Diagnostics;
using ActorBroker.Harness;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Fuzz;

/// <summary>
/// A well-behaved client during the attack: asks for Metadata and appends to the canary topic many times a second, measures the
/// broker's memory, and deletes the topics that mutated names have made when there are many.
/// </summary>
internal sealed class Watch(Launcher broker, TimeSpan limit)
{
    private const int TopicsBeforeCleanup = 300;
    private const int IntervalMs = 50;
    private const short MetadataVersion = 9;
    private readonly Canary canary = new(Corpus.Canary);
    private readonly ManualResetEventSlim stop = new();
    private Thread? thread;

    public List<string> Problems { get; } = [];

    public int Answers { get; private set; }

    public long SlowestMs { get; private set; }

    public double PeakMiB { get; private set; }

    public void Start()
    {
        BrokerCalls.CreateTopic(broker.Address, Corpus.Canary, 1, new Dictionary<string, string> { ["retention.ms"] = "-1", ["retention.bytes"] = "-1", ["cleanup.policy"] = "delete" });
        canary.Begin(broker.Address);
        thread = new Thread(Run) { Name = "watch", IsBackground = true };
        thread.Start();
    }

    public void Stop()
    {
        stop.Set();
        thread?.Join();
    }

    /// <summary>Reads the canary topic: each acknowledged record must stand where it was acknowledged.</summary>
    public bool Verify(out string verdict)
    {
        try
        {
            using var connection = new WireConnection(broker.Address, 30_000);
            return canary.Verify(connection, out verdict);
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            verdict = error.Message;
            return false;
        }
    }

    private void Run()
    {
        WireConnection? connection = null;
        do
        {
            var clock = Stopwatch.StartNew();
            try
            {
                connection ??= new WireConnection(broker.Address, (int)limit.TotalMilliseconds);
                Ask(connection);
                canary.Append(connection);
                Answers++;
            }
            catch (Exception error) when (error is IOException or InvalidDataException or ProtocolException)
            {
                Problems.Add($"after {clock.ElapsedMilliseconds} ms: {error.Message}");
                connection?.Dispose();
                connection = null;
            }

            SlowestMs = Math.Max(SlowestMs, clock.ElapsedMilliseconds);
            PeakMiB = Math.Max(PeakMiB, broker.ResidentMiB);
        }
        while (!stop.Wait(IntervalMs));
        connection?.Dispose();
    }

    private static void Ask(WireConnection connection)
    {
        var metadata = connection.Call<MetadataResponse>(new MetadataRequest { Topics = null, AllowAutoTopicCreation = false }, MetadataVersion);
        if (metadata.Brokers.Count == 0 || metadata.Topics.TrueForAll(topic => topic.Name != Corpus.Canary))
        {
            throw new InvalidDataException("Metadata without a broker, or without the canary topic");
        }

        if (metadata.Topics.Count > TopicsBeforeCleanup)
        {
            var names = metadata.Topics.Where(topic => topic.Name != Corpus.Canary && !topic.IsInternal).Select(topic => topic.Name!).ToList();
            connection.Call<DeleteTopicsResponse>(new DeleteTopicsRequest { TopicNames = names, TimeoutMs = 10_000 }, 5);
        }
    }
}
