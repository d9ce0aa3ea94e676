using ActorBroker.Faults.Machine;
using ActorBroker.Faults.Progress;

namespace ActorBroker.Faults.Brokers;

/// <summary>All brokers lose their power at once under a checked load, again and again: their file systems drop what was not synced.</summary>
internal static class PowerFailures
{
    private const int DiskMiB = 1024;

    public static IReadOnlyList<Scenario> All { get; } =
    [
        new("broker-power-failure", "with the defaults of a cluster nothing acknowledged is lost", true, static stage => LoopDisk.WhyNot() is { } reason ? $"skipped: {reason}" : Tell(stage, stage.Rounds, [])),
        new("broker-power-failure-majority", "any two nodes bring back every partition of a default topic", false,
            static stage => LoopDisk.WhyNot() is { } reason ? $"skipped: {reason}" : RecoverWithMajority(stage), NeedsCuts: true),
        new("broker-power-failure-unsynced", "with flush.mode = os something is, and that is noticed", false, static stage => LoopDisk.WhyNot() is { } reason ? $"skipped: {reason}" : Lose(stage)),
    ];

    private static string Lose(Stage stage)
    {
        try
        {
            Tell(stage, 1, new() { ["flush.mode"] = "os" });
        }
        catch (FaultException loss)
        {
            return loss.Message[..Math.Min(200, loss.Message.Length)];
        }

        throw new FaultException("nothing was lost, so these power failures show nothing");
    }

    private static string Tell(Stage stage, int cuts, Dictionary<string, string> configs)
    {
        var cluster = BrokerScenarios.Make(stage);
        List<LoopDisk> disks = [.. cluster.Ids.Select(id => stage.Keep(new LoopDisk(cluster.DataOf(id), DiskMiB)))];
        cluster.Start();
        var load = stage.Keep(new Workload(cluster, "history", stage.Random, configs));
        for (var cut = 0; cut < cuts; cut++)
        {
            Patience.Linger(TimeSpan.FromMilliseconds(stage.Random.Next(100, 700)));
            Fail(cluster, disks);
            load.AwaitProgress();
        }

        return $"{cuts} power failures; {load.Judge()}";
    }

    private static string RecoverWithMajority(Stage stage)
    {
        List<LoopDisk> disks = [];
        var run = new ProgressRun(stage, BrokerCluster.Patient, beforeStart: cluster =>
            disks.AddRange(cluster.Ids.Select(id => stage.Keep(new LoopDisk(cluster.DataOf(id), DiskMiB)))));
        foreach (var id in run.Cluster.Ids)
        {
            run.Apply($"power cut, node {id} stays down", TimeSpan.Zero, () => Fail(run.Cluster, disks, id), run.Cluster[id].Start);
        }

        return run.Verify();
    }

    private static void Fail(BrokerCluster cluster, List<LoopDisk> disks, int? staysDown = null)
    {
        // Stopped first, so that none of them sees the end of another one, or of its disk.
        List<int> ids = [.. cluster.Ids];
        ids.ForEach(id => cluster[id].Pause());
        disks.ForEach(static disk => disk.CutPower());
        ids.ForEach(id => cluster[id].Kill());
        disks.ForEach(static disk => disk.PowerOn());
        foreach (var id in ids)
        {
            // A machine that starts has another boot id.
            File.Delete(Path.Combine(cluster.DataOf(id), ".actorbroker_boot"));
            if (id != staysDown)
            {
                cluster[id].Start();
            }
        }
    }
}
