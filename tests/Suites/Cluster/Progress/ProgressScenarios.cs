using ActorBroker.Faults.Machine;

namespace ActorBroker.Faults.Progress;

/// <summary>Scenarios that bound the longest pause of every API family while a fault lasts and while it is repaired.</summary>
internal static class ProgressScenarios
{
    /// <summary>Generous enough for a busy machine, but below the 30 s for which a request to a dead node would wait.</summary>
    public const int DefaultMaxPauseSeconds = 20;

    private const int DiskMiB = 384;
    private static readonly TimeSpan Brief = TimeSpan.FromSeconds(4);

    /// <summary>Outlasts a broker's session timeout, so that delayed reactions to the fault are measured too.</summary>
    private static readonly TimeSpan Lasting = TimeSpan.FromSeconds(12);

    private static readonly string[] RoleNames = ["controller", "voter", "voter", "broker"];
    private static readonly (int, int)[] Pairs = [(0, 1), (0, 2), (1, 2)];

    public static IReadOnlyList<Scenario> All(TimeSpan maxPause)
    {
        return
        [
            Create("progress-sample", Sample, diskMiB: DiskMiB) with { InShort = true },
            Create("progress-kill", static run => Array.ForEach([0, 1, 3], role => Kill(run, role)), size: 4),
            Create("progress-cut", static run => Array.ForEach(Pairs, pair => Cut(run, pair, Lasting, bothWays: true))),
            Create("progress-cut-one-way", CutEachDirection),
            Create("progress-cut-broker", static run => Array.ForEach([0, 1], role => Cut(run, (role, 3), Lasting, bothWays: true)), size: 4),
            Create("progress-isolate", static run => Array.ForEach([0, 1, 2, 3], role => Isolate(run, role, Lasting)), size: 4),
            Create("progress-full-disk", static run => Array.ForEach([0, 1, 3], role => FillDisk(run, role, Lasting)), size: 4, DiskMiB),
        ];

        Scenario Create(string name, Action<ProgressRun> faults, int size = 3, int diskMiB = 0) =>
            new(name, $"nothing is lost, and no API family pauses for {maxPause.TotalSeconds} s", false, stage =>
            {
                var run = new ProgressRun(stage, maxPause, size, diskMiB);
                faults(run);
                return run.Verify();
            }, NeedsCuts: true);
    }

    private static void Sample(ProgressRun run)
    {
        Kill(run, 0);
        Cut(run, (1, 2), Brief, bothWays: true);
        Isolate(run, 0, Brief);
        FillDisk(run, 0, Brief);
    }

    private static void CutEachDirection(ProgressRun run)
    {
        foreach (var (one, other) in Pairs)
        {
            Cut(run, (one, other), Lasting, bothWays: false);
            Cut(run, (other, one), Lasting, bothWays: false);
        }
    }

    private static void Kill(ProgressRun run, int role)
    {
        var node = run.Cluster[run.Roles()[role]];
        run.Apply($"kill {RoleNames[role]} {node.Id}", Brief, node.Kill, node.Start);
    }

    private static void Cut(ProgressRun run, (int From, int To) roles, TimeSpan duration, bool bothWays)
    {
        var (nodes, network) = (run.Roles(), run.Cluster.Network);
        var (from, to) = (nodes[roles.From], nodes[roles.To]);
        run.Apply(
            $"cut {RoleNames[roles.From]} {from} {(bothWays ? "<->" : "->")} {RoleNames[roles.To]} {to}", duration,
            bothWays ? () => network.Split([from], [to]) : () => network.Cut(from, to), network.Heal);
    }

    /// <summary>Clients still reach the node, so it could trap them.</summary>
    private static void Isolate(ProgressRun run, int role, TimeSpan duration)
    {
        var (node, network) = (run.Roles()[role], run.Cluster.Network);
        run.Apply($"isolate {RoleNames[role]} {node}", duration, () => network.Split([node], [.. run.Cluster.Ids.Except([node])]), network.Heal);
    }

    private static void FillDisk(ProgressRun run, int role, TimeSpan duration)
    {
        var node = run.Roles()[role];
        using var filler = new DiskFiller(run.Cluster.DataOf(node));
        run.Apply($"fill the disk of {RoleNames[role]} {node}", duration, filler.Start, () =>
        {
            filler.Dispose();
            if (!run.Cluster[node].IsRunning)
            {
                throw new FaultException($"node {node} exited on a full disk");
            }
        });
    }
}
