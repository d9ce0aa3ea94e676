using ActorBroker.Model;

namespace Simulation;

/// <summary>
/// The faults of the one sick node of a run: damaged files, lost and misdirected writes, an older directory, hung syncs and a wrong
/// wall clock. Checkpoints are damaged byte by byte; the other files are modeled by what recovery makes of their damage.
/// </summary>
internal sealed class Sickness(World world)
{
    private const int RetentionMs = 8_000;

    /// <summary>
    /// How much too early a record may expire: twice the accepted clock offset, plus the age of the controller's
    /// readings.
    /// </summary>
    private const int RetentionSlackMs = 4_000;

    private readonly Dictionary<long, (long TimestampMs, long TrueTimeMs)> appended = [];
    private Action? restore;

    private enum DamageKind
    {
        /// <summary>Writes were lost or misdirected, or the commit log's last block is damaged. Nothing on the node shows it.</summary>
        LostWrites,
        HighWatermarks,
        LogStarts,

        /// <summary>The epochs are rebuilt from the batches, which drops those without records.</summary>
        Epochs,
        Ledger,
        Journal,
    }

    public SimNode Node => world.Nodes[world.Shape.Seed / 7 % world.Nodes.Length];

    /// <summary>Gets or sets how often an elected replica has withdrawn in favor of a better log.</summary>
    public long Withdrawals { get; set; }

    /// <summary>Gets how often the node has started with damaged or older files.</summary>
    public long Injuries { get; private set; }

    public void TakeSnapshot()
    {
        world.Trace($"the directory of node {Node.Id} is copied");
        restore = Node.TakeSnapshot();
    }

    public void HangSyncs(int durationMs)
    {
        world.Trace($"the syncs of node {Node.Id} hang for {durationMs} ms");
        Node.Health.Hang(durationMs);
    }

    public void ShiftClock()
    {
        Node.Health.SkewMs =
            world.Chance(0.2) ? 0 : (world.Chance(0.7) ? 1 : -1) * (world.Chance(0.5) ? 700_000_000 : world.Between(500, 20_000));
        world.Trace($"the wall clock of node {Node.Id} is off by {Node.Health.SkewMs} ms");
    }

    /// <summary>Replaces the stopped node's directory with the last snapshot, if there is one.</summary>
    public void Restore()
    {
        if (restore is not null)
        {
            Injuries++;
            world.Trace($"node {Node.Id} gets an older directory");
            restore();
            world.Checks.OnLogStartsForgotten();
        }
    }

    /// <summary>Damages one kind of file of the stopped node.</summary>
    public void DamageFiles()
    {
        Injuries++;
        var kind = (DamageKind)world.Random.Next(Enum.GetValues<DamageKind>().Length);
        world.Trace($"node {Node.Id} has damaged files: {kind}");
        var logs = Node.Logs.Values.Where(_ => world.Chance(0.7)).ToList();
        switch (kind)
        {
            case DamageKind.LostWrites:
                logs.ForEach(log => log.TruncateTo(new Offset(world.Random.NextInt64(Math.Max(log.Start, log.End - 30), log.End + 1))));
                break;
            case DamageKind.HighWatermarks:
                new SimCheckpoints(world, Node).DamageHighWatermarks();
                break;
            case DamageKind.LogStarts:
                new SimCheckpoints(world, Node).DamageLogStarts();
                break;
            case DamageKind.Epochs:
                logs.ForEach(static log => log.TruncateTo(new Offset(log.End)));
                break;
            case DamageKind.Ledger:
                Node.ForgetIncarnations();
                break;
            case DamageKind.Journal:
                Node.Journal?.Damage();
                break;
        }
    }

    public void OnAppended(SimNode leader, long recordId) =>
        appended[recordId] = (leader.Health.NextTimestampMs(), leader.Health.TrueTimeMs);

    /// <summary>Deletes the records that have expired by the node's clock, and checks that they really have.</summary>
    public void ApplyRetention(SimNode node, SimReplica replica)
    {
        var (log, nowMs) = (replica.Log, node.Health.Clocks.ExpiryNowMs);
        var start = log.Start;
        for (; start < replica.HighWatermark.Value && nowMs - appended[log[start].Id].TimestampMs > RetentionMs; start++)
        {
            if (node.Health.TrueTimeMs - appended[log[start].Id].TrueTimeMs is < RetentionMs - RetentionSlackMs and var ageMs)
            {
                throw new LawBrokenException(
                    $"{replica.Partition.Partition}@{node.Id}: retention deletes offset {start} after only {ageMs} ms");
            }
        }

        replica.Expire(new Offset(start));
    }
}
