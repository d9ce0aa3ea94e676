using System.Text.Json.Nodes;

namespace ActorBroker.FaultHarness;

/// <summary>A share group of Kafka's VerifiableShareConsumer, which reports each record that it receives.</summary>
internal sealed class VerifiableShareWorkload(ProcessCluster cluster) : TopicWorkload(cluster, "verifiable-share")
{
    public override bool FollowsLeaders => true;

    protected override Promise Promise => new() { StoresOnce = true };

    protected override Task ReceiveAsync(int node, CancellationToken stop) => KafkaToolProcess.RunAsync("VerifiableShareConsumer",
    [
        "--bootstrap-server", Cluster.Nodes.Bootstrap, "--topic", Name, "--group-id", Name, "--verbose", "--acknowledgement-mode", "sync",
        "--offset-reset-strategy", "earliest",
    ], OnLine, stop);

    private void OnLine(string line)
    {
        if (line.StartsWith('{') && JsonNode.Parse(line) is { } report && (string?)report["name"] == "record_data")
        {
            History.Deliver((string)report["value"]!);
        }
    }
}
