using System.Collections;
using ActorBroker.Services.Runtime.State;

namespace Simulation;

/// <summary>One process of a worker. It runs the units that are placed on it, each under a lease.</summary>
/// <param name="clockOffsetMs">Monotonic clocks have different origins.</param>
internal sealed class SimWorker(int id, PlacementWorld world, SimStateNode topic, long clockOffsetMs)
{
    private readonly IEnumerator?[] units = new IEnumerator?[SimState.Keys];
    private readonly List<(int Unit, LeaseClaim Claim)> released = [];
    private readonly long[] observedAtMs = new long[SimState.Keys];
    private IEnumerator? renewals;

    public SimStateNode Topic => topic;

    /// <summary>Gets the units that this worker believes to be placed on it.</summary>
    public HashSet<int> Hosted { get; } = [];

    public WorkLease?[] Leases { get; } = new WorkLease?[SimState.Keys];

    public long NowMs => world.NowMs + clockOffsetMs;

    public void Step(Random random)
    {
        _ = random.Next(5) > 0 && (renewals ??= RenewPeriodically().GetEnumerator()).MoveNext();
        for (var unit = 0; unit < units.Length; unit++)
        {
            units[unit] ??= Hosted.Contains(unit) ? Run(unit).GetEnumerator() : null;
            if (units[unit] is { } running && random.Next(5) > 0 && !running.MoveNext())
            {
                units[unit] = null;
            }
        }
    }

    private IEnumerable RenewPeriodically()
    {
        while (true)
        {
            foreach (var step in Wait(WorkLease.RenewIntervalMs, static () => false).Cast<object>().Concat(Renew().Cast<object>()))
            {
                yield return step;
            }
        }
    }

    private IEnumerable Renew()
    {
        var (sentMs, unclaimedMs) = (NowMs, world.FindTimeUntilRemoval(id));
        foreach (var step in topic.Read())
        {
            yield return step;
        }

        for (var unit = 0; unit < Leases.Length; unit++)
        {
            var hasLapsed = Leases[unit]?.StateAt(NowMs) != LeaseState.Claiming && NowMs - observedAtMs[unit] >= WorkLease.MaxLapseMs;
            Leases[unit]?.Observe(world.ClaimOf(topic.State.Values[unit]), sentMs, NowMs, unclaimedMs);
            observedAtMs[unit] = NowMs;
            SimStateLog.Require(!hasLapsed || Leases[unit]?.StateAt(NowMs) is null or LeaseState.Lost, "a lease outlasted a group session");
        }
    }

    private IEnumerable Wait(long timeoutMs, Func<bool> isDone)
    {
        for (var endMs = NowMs + timeoutMs; NowMs < endMs && !isDone();)
        {
            yield return null;
        }
    }

    private IEnumerable Run(int unit)
    {
        var lease = Leases[unit] = new WorkLease(id, world.NextId()) { IsLong = static () => true };
        while (Hosted.Contains(unit) && lease.StateAt(NowMs) is var state and not LeaseState.Lost)
        {
            if (state == LeaseState.Valid)
            {
                world.OnWrite(this, unit);
            }

            foreach (var step in state == LeaseState.Claiming ? topic.Write(Decide).Cast<object>().Concat(Renew().Cast<object>()) : [])
            {
                yield return step;
            }

            yield return null;
        }

        var claim = lease.Release(NowMs);
        Leases[unit] = null;
        released.AddRange(claim is null ? [] : [(unit, claim)]);
        foreach (var step in topic.Write(Decide))
        {
            yield return step;
        }

        released.RemoveAll(entry => entry.Claim == claim);
        foreach (var step in Wait(WorkLease.TakeoverMs, () => !Hosted.Contains(unit) || topic.State.Values[unit] is null))
        {
            yield return step;
        }
    }

    private List<(int Key, byte[]? Value)> Decide(SimState state)
    {
        List<(int, byte[]?)> changes =
            [.. from entry in released where entry.Claim == world.ClaimOf(state.Values[entry.Unit]) select (entry.Unit, (byte[]?)null)];
        for (var unit = 0; unit < Leases.Length; unit++)
        {
            var current = world.ClaimOf(state.Values[unit]);
            if (Leases[unit]?.Claim(current, current is not null && world.SeemsExited(current)) is { } claim)
            {
                changes.Add((unit, world.Encode(claim, this)));
            }
        }

        return changes;
    }
}
