using System.Text;
using ActorBroker.Node.Workers;
using ActorBroker.Services.Runtime.State;

namespace Simulation;

/// <summary>
/// Places four tasks on three workers, whose leases are in a state topic. Workers pause, crash and are isolated, and a
/// second coordinator duplicates tasks. Two instances of a task must never be allowed to write at the same time.
/// </summary>
internal sealed class PlacementWorld(int seed, Action<string>? trace = null)
{
    private const int TickMs = 50;
    private const int FaultyMs = 45_000;
    private const int MaxRecoveryMs = 60_000;

    private static readonly string[] Units = ["task/a/0", "task/a/1", "task/b/0", "task/b/1"];

    private readonly Random random = new(seed);
    private readonly SimWorker[] workers = new SimWorker[3];
    private readonly (long SinceMs, long UntilMs, bool IsPause)[] faults = new (long, long, bool)[3];
    private readonly bool[] wasRemoved = new bool[3];
    private readonly int?[] placement = new int?[Units.Length];
    private readonly Dictionary<byte[], LeaseClaim> claims = [];
    private readonly Dictionary<LeaseClaim, SimWorker> claimants = [];
    private readonly (WorkLease? Lease, long AtMs)[] lastWrites = new (WorkLease?, long)[Units.Length];
    private readonly HashSet<WorkLease> superseded = [];
    private int ids;

    public long NowMs { get; private set; }

    public int Handovers => superseded.Count;

    /// <summary>Gets whether a firewall makes a partition look like a crash, which only voids the allowance for slow writes.</summary>
    private bool HasFalseExits => seed % 4 == 0;

    /// <summary>Gets whether a task moves only after its worker has stopped it or has been removed, which its lease relies on.</summary>
    private bool HasGrace => seed % 4 == 1;

    private int RemovalMs => HasGrace ? 3000 : 1200;

    public void Run()
    {
        var log = new SimStateLog(random);
        for (var id = 0; id < workers.Length; id++)
        {
            Start(id, log);
        }

        for (; NowMs < FaultyMs || !HasRecovered(); NowMs += TickMs)
        {
            SimStateLog.Require(NowMs < FaultyMs + MaxRecoveryMs, "the tasks did not recover, or are not spread evenly");
            if (NowMs < FaultyMs)
            {
                InjectFault(random.Next(workers.Length), log);
            }

            if (NowMs % 500 == 0)
            {
                Place();
            }

            log.Step();
            log.Step();
            for (var id = 0; id < workers.Length; id++)
            {
                var isFaulty = NowMs < faults[id].UntilMs;
                workers[id].Topic.IsIsolated = isFaulty;
                if (!isFaulty || !faults[id].IsPause)
                {
                    workers[id].Step(random);
                }
            }
        }
    }

    public string NextId() => $"{++ids}";

    public byte[] Encode(LeaseClaim claim, SimWorker claimant)
    {
        var value = Encoding.UTF8.GetBytes(claim.Token);
        (claims[value], claimants[claim]) = (claim, claimant);
        return value;
    }

    public LeaseClaim? ClaimOf(byte[]? value) => value is null ? null : claims[value];

    public long FindTimeUntilRemoval(int id) => HasGrace && NowMs >= faults[id].UntilMs && !IsRemoved(id) ? RemovalMs : 0;

    public bool SeemsExited(LeaseClaim claim) => HasFalseExits || workers[claim.Node] != claimants[claim];

    public void OnWrite(SimWorker writer, int unit)
    {
        var lease = writer.Leases[unit]!;
        if (lastWrites[unit].Lease is { } previous && previous != lease)
        {
            trace?.Invoke($"{NowMs}: {Units[unit]} writes on worker {Array.IndexOf(workers, writer)}");
            superseded.Add(previous);
        }

        lastWrites[unit] = (lease, NowMs);
        SimStateLog.Require(!superseded.Contains(lease), "a task started a write after its successor had");
        foreach (var other in workers)
        {
            var state = other == writer || !superseded.Contains(other.Leases[unit]!) ? null : other.Leases[unit]?.StateAt(other.NowMs);
            SimStateLog.Require(state != LeaseState.Valid, "a task wrote while its predecessor's lease was valid");
            SimStateLog.Require(state != LeaseState.Suspended || HasFalseExits, "a task wrote before its predecessor had to abort");
        }
    }

    private void Start(int id, SimStateLog log) => workers[id] = new(id, this, new(log, random), random.Next(-1_000_000, 1_000_000));

    private bool IsMember(int id) => NowMs >= faults[id].UntilMs || NowMs - faults[id].SinceMs < RemovalMs;

    /// <summary>Returns whether a worker still has a task that it lost with a removal.</summary>
    private bool IsRemoved(int id) => wasRemoved[id] && workers[id].Leases.Any(static lease => lease is not null);

    private bool HasRecovered() => lastWrites.All(write => write.Lease is not null && NowMs - write.AtMs <= TickMs)
        && workers.Sum(static worker => worker.Hosted.Count) == Units.Length
        && workers.Max(static worker => worker.Hosted.Count) - workers.Min(static worker => worker.Hosted.Count) <= 1;

    private void InjectFault(int id, SimStateLog log)
    {
        switch (random.Next(1000))
        {
            case < 14 when NowMs >= faults[id].UntilMs:
                faults[id] = (NowMs, NowMs + random.Next(random.Next(6) == 0 ? 26_000 : 8000), random.Next(2) == 0);
                trace?.Invoke($"{NowMs}: worker {id} is {(faults[id].IsPause ? "paused" : "isolated")} until {faults[id].UntilMs}");
                break;
            case >= 14 and < 18:
                trace?.Invoke($"{NowMs}: worker {id} restarts");
                workers[id].Topic.Crash();
                Start(id, log);
                Unplace(id);
                break;
            case >= 18 and < 38 when !HasGrace:
                var unit = random.Next(Units.Length);
                trace?.Invoke($"{NowMs}: a second coordinator places {Units[unit]} on worker {id}");
                workers[id].Hosted.Add(unit);
                break;
            case >= 38 and < 43:
                trace?.Invoke($"{NowMs}: election");
                log.Elect(isUnclean: false);
                break;
            case >= 43 and < 60:
                log.Compact();
                break;
        }
    }

    private void Unplace(int id) => placement.AsSpan().Replace(id, null, EqualityComparer<int?>.Default);

    /// <summary>One round of the coordinator. A worker learns of its decisions late, and only while it is responsive.</summary>
    private void Place()
    {
        var members = Enumerable.Range(0, workers.Length).Where(IsMember).ToList();
        Enumerable.Range(0, workers.Length).Except(members).ToList().ForEach(Unplace);
        for (var id = 0; id < workers.Length; id++)
        {
            wasRemoved[id] = !members.Contains(id) || IsRemoved(id);
        }

        members.RemoveAll(id => HasGrace && wasRemoved[id]);
        for (var unit = 0; unit < Units.Length && members.Count > 0; unit++)
        {
            var isHandingOver = HasGrace && members.Exists(id => workers[id].Hosted.Contains(unit) || workers[id].Leases[unit] is not null);
            placement[unit] ??= isHandingOver ? null : members.MinBy(id => WorkSpread.LoadFor(Units[unit], UnitsOn(id)));
        }

        foreach (var surplus in WorkSpread.Surplus(members.ConvertAll(UnitsOn)).ToList())
        {
            placement[Array.IndexOf(Units, surplus)] = null;
        }

        foreach (var id in Enumerable.Range(0, workers.Length).Where(id => NowMs >= faults[id].UntilMs && random.Next(3) == 0))
        {
            workers[id].Hosted.Clear();
            workers[id].Hosted.UnionWith(Enumerable.Range(0, Units.Length).Where(unit => placement[unit] == id));
        }

        List<string> UnitsOn(int id) => [.. Units.Where((_, unit) => placement[unit] == id)];
    }
}
