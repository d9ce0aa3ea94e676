using ActorBroker.Connect.Runtime;
using ActorBroker.FaultHarness;

namespace ActorBroker.Guarantees.Flows;

/// <summary>The topic side of one long comparison, which reads on from where its previous pass ended.</summary>
internal sealed class VerifyFlow() : Flow("verify", "`connectors verify`", FlowRoles.Reader, "connect")
{
    private readonly Dictionary<TopicPartition, long> scanned = [];
    private readonly Dictionary<TopicPartition, LogPosition> ends = [];

    protected override Promise Promise => OnceInOrder;

    protected override async Task ReadAsync(CancellationToken cancellation)
    {
        using var scanner =
            new TopicScanner(new(new Dictionary<string, string> { ["bootstrap.servers"] = Site.Kafka.BootstrapServers }), ends);
        try
        {
            foreach (var (partition, end) in await scanner.ListOffsetsAsync(Name, OffsetSpec.Latest, cancellation))
            {
                await foreach (var batch in scanner.ReadAsync(partition, scanned.GetValueOrDefault(partition), end, cancellation))
                {
                    batch.ForEach(record => Recorder.Receive(record.ValueText));
                }

                scanned[partition] = end;
            }
        }
        catch (IOException error) when (error.Message.StartsWith("The topic changed", StringComparison.Ordinal))
        {
            throw new ReaderStoppedException(error.Message);
        }
    }
}
