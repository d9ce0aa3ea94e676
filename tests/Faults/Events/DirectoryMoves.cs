using System.Net;
using ActorBroker.Harness;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.FaultHarness;

/// <summary>Moves partitions between a node's two log directories, so slowly that most kills interrupt a copy.</summary>
internal sealed class DirectoryMoves(string work)
{
    private const short AlterReplicaLogDirsVersion = 2;

    private readonly string[] directories = [Path.Combine(work, "disk-1"), Path.Combine(work, "disk-2")];

    public string[] Settings => [$"log.dirs={string.Join(',', directories)}", "replica.alter.log.dirs.io.max.bytes.per.second=8000000"];

    /// <summary>Gets the number of unfinished copies that the kills have left.</summary>
    public int Interrupted { get; private set; }

    /// <summary>Sends each partition to a random directory.</summary>
    public void Start(Nodes nodes, Random random)
    {
        using var connection = new WireConnection(IPEndPoint.Parse(nodes.Bootstrap), 10_000);
        var request = new AlterReplicaLogDirsRequest();
        foreach (var target in Enumerable.Range(0, PipelinedWorkload.Partitions).GroupBy(_ => directories[random.Next(directories.Length)]))
        {
            request.Dirs.Add(new() { Path = target.Key, Topics = [new() { Name = PipelinedWorkload.Topic, Partitions = [.. target] }] });
        }

        connection.Call<AlterReplicaLogDirsResponse>(request, AlterReplicaLogDirsVersion);
    }

    public void CountInterrupted() =>
        Interrupted += directories.SelectMany(static path => Directory.GetDirectories(path, "*-future")).Count();
}
