using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.FaultHarness;

/// <summary>One of two linked clusters, as its operator sees it.</summary>
internal sealed class LinkEnd(Nodes nodes, string program)
{
    public const string Link = "standby";
    public const string Topic = "mirrored";

    public static readonly TopicPartition[] Partitions = [new(Topic, 0), new(Topic, 1), new(Topic, 2)];

    private const string Group = "billing";

    public Nodes Nodes => nodes;

    private KafkaAdmin Admin => field ??= nodes.CreateAdmin();

    /// <summary>Runs <c>actorbroker links</c>, and returns its result.</summary>
    /// <exception cref="InvalidOperationException">The command failed.</exception>
    public JsonNode Links(params string[] arguments)
    {
        var (isDone, output) = CommandLine.Run(program, nodes.Bootstrap, ["links", "--link", Link, "--json", .. arguments]);
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(output));

        // The command's warnings follow its result.
        return isDone ? JsonNode.Parse(ref reader)! : throw new InvalidOperationException($"Failed to run 'links': {output}");
    }

    public long[] EndOffsets(bool readCommitted = false) =>
    [
        .. Admin.ListOffsetsAsync(Partitions.ToDictionary(static partition => partition, static _ => OffsetSpec.Latest), readCommitted)
            .GetAwaiter().GetResult().OrderBy(static end => end.Partition.Partition).Select(static end => end.Offset),
    ];

    public long[] GroupOffsets() =>
    [
        .. Admin.ListGroupOffsetsAsync(Group).GetAwaiter().GetResult()
            .OrderBy(static committed => committed.Partition.Partition).Select(static committed => committed.Offset),
    ];

    /// <summary>Commits the end offsets for the consumer group, and returns them.</summary>
    public async Task<long[]> CommitEndOffsetsAsync()
    {
        var ends = EndOffsets();
        var offsets = Partitions.ToDictionary(static one => one, one => new OffsetAndMetadata(ends[one.Partition]));
        foreach (var result in await Admin.AlterGroupOffsetsAsync(Group, offsets))
        {
            result.ThrowIfFailed();
        }

        return ends;
    }

    public IEnumerable<Replica> ReadReplicas() => new ClusterView(nodes).ReadReplicas(Partitions);
}
