using System.Globalization;

namespace ActorBroker.FaultHarness;

/// <summary>A row of tests/Faults/scenarios.</summary>
/// <param name="Events">With each repetition listed.</param>
internal sealed record Scenario(string Name, string Site, string Workloads, IReadOnlyList<string> Events)
{
    /// <exception cref="ArgumentException">There is no such row.</exception>
    public static Scenario Find(string name) => File.ReadLines("tests/Faults/scenarios")
        .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        .FirstOrDefault(words => words is [var first, _, _, _, ..] && first == name) is { } row
        ? new(name, row[1], row[2], [.. row[3..].SelectMany(Expand)])
        : throw new ArgumentException($"tests/Faults/scenarios has no row '{name}'.");

    /// <param name="config">The secure.conf of the release with which the nodes start.</param>
    public ISite CreateSite(string work, string config, string launcher, DirectoryMoves moves) => Site switch
    {
        "secured" => new SecuredCluster(work, config),
        "single" => new SingleNode(work, launcher),
        "single-interval" => new SingleNode(work, launcher, "topics.defaults.flush.mode=interval"),
        "single-synced" => new SingleNode(work, launcher, "topics.defaults.flush.mode=group-commit"),
        "single-two-disks" => new SingleNode(work, launcher, moves.Settings),
        _ => throw new ArgumentException($"There is no site '{Site}'."),
    };

    /// <param name="program">The program with which the nodes start.</param>
    public Workload[] CreateWorkloads(ISite site, string program, Random random) => (Workloads, site) switch
    {
        ("pipelined", SingleNode) => [new PipelinedWorkload(site.Nodes, new(random.Next()))],
        ("protocols", SecuredCluster cluster) =>
        [
            new ConsumerGroupWorkload(cluster), new TransactionWorkload(cluster), new ShareGroupWorkload(cluster), new AmqpWorkload(cluster),
            new StompWorkload(cluster), new ServiceBusWorkload(cluster), new EventHubsWorkload(cluster), new MqttWorkload(cluster),
            new RestWorkload(cluster), new RegistryWorkload(cluster), new ConnectWorkload(cluster), new SqlWorkload(cluster),
            new StreamsWorkload(cluster), new ConsoleWorkload(cluster), new LinkWorkload(cluster, program), new TieringWorkload(cluster),
        ],
        _ => throw new ArgumentException($"The site '{Site}' has no workloads '{Workloads}'."),
    };

    private static IEnumerable<string> Expand(string word) =>
        word.Split('*') is [var name, var count] ? Enumerable.Repeat(name, int.Parse(count, CultureInfo.InvariantCulture)) : [word];
}
