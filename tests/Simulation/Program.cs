using System.Diagnostics;
using System.Globalization;
using Simulation;
using Simulation.Exploration;
using Simulation.Membership;

// Clusters of the pure cores with faults, one for each seed: see run. A failing seed is printed with the command that replays it.
var options = new Dictionary<string, long> { ["seeds"] = 200, ["steps"] = 20_000, ["first"] = 1, ["seed"] = -1, ["fine"] = 0, ["drill"] = 0, ["until-failure"] = 0 };
options["registry"] = options["mirroring"] = options["tiering"] = options["balancing"] = options["services"] = options["explore"] = 0;
options["membership"] = 0;
for (var i = 0; i < args.Length; i += 2)
{
    var name = args[i].TrimStart('-');
    if (!options.ContainsKey(name) || i + 1 == args.Length || !long.TryParse(args[i + 1], NumberStyles.None, CultureInfo.InvariantCulture, out var value))
    {
        Console.Error.WriteLine($"simulation: cannot use '{args[i]}'; known are --seeds N, --steps N, --first SEED, --registry 1 to run only the schema registry, --mirroring 1 to run only mirroring, --tiering 1 to run only tiered storage, --balancing 1 to run only balancing, --services 1 to run only state topics and the placement of work, --membership 1 to run only membership, --explore 1 or 2 to run every schedule up to the small or the large bound, --until-failure 1 to end with the first failed seed, and --seed SEED to see one run, with --fine 1 every step of its replicas, with --drill 1 its drill");
        return 2;
    }

    options[name] = value;
}

if (options["explore"] > 0)
{
    return Scenarios.Run(isLarge: options["explore"] > 1, untilFailure: options["until-failure"] > 0);
}

var runsAll = options["registry"] == 0 && options["mirroring"] == 0 && options["tiering"] == 0 && options["balancing"] == 0
    && options["services"] == 0 && options["membership"] == 0;
if (options["seed"] >= 0)
{
    new MirrorWorld((int)options["seed"], options["mirroring"] > 0 ? Console.WriteLine : null).Run();
    new TieringWorld((int)options["seed"], options["tiering"] > 0 ? Console.WriteLine : null).Run();
    new BalancingWorld((int)options["seed"], options["balancing"] > 0 ? Console.WriteLine : null).Run();
    new RegistryWorld((int)options["seed"], options["registry"] > 0 ? Console.WriteLine : null).Run();
    new StateTopicWorld((int)options["seed"], options["services"] > 0 ? Console.WriteLine : null).Run();
    new PlacementWorld((int)options["seed"], options["services"] > 0 ? Console.WriteLine : null).Run();
    new MembershipWorld((int)options["seed"], options["membership"] > 0 ? Console.WriteLine : null).Run();
    if (!runsAll)
    {
        return 0;
    }

    var world = new World(Shape.Of((int)options["seed"]), Console.WriteLine) { IsFine = options["fine"] > 0 };
    Console.WriteLine(world.Shape);
    if (options["drill"] > 0)
    {
        world.RunDrill();
    }
    else
    {
        world.Run(options["steps"]);
    }

    Console.WriteLine($"{world.Steps} steps, {world.Checks.Acknowledged} records and {world.GroupLaws.Acknowledged} offsets acknowledged, {world.TransactionLaws.Committed} transactions committed, {world.SharingLaws.Done} records of a share group done, all laws held");
    return 0;
}

var clock = Stopwatch.StartNew();
long passed = 0, failed = 0, steps = 0, acknowledged = 0, offsets = 0, committed = 0, overtaken = 0, shared = 0;
long schemaChanges = 0, fencedChanges = 0, mirrored = 0, mirrorStops = 0, tiered = 0, remoteTruncations = 0;
long balancerMoves = 0, balancerCancellations = 0, injuries = 0, withdrawals = 0, stateChanges = 0, handovers = 0;
long removals = 0, voterChanges = 0, undeletes = 0;
var pauses = new SortedDictionary<DrillFault, long[]>();
var gate = new Lock();
// The pool takes work that lasts for work that waits, and would add one thread after the other.
var parallel = new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount };
Parallel.For(options["first"], options["first"] + options["seeds"], parallel, (seed, loop) =>
{
    var world = new World(Shape.Of((int)seed));
    var registry = new RegistryWorld((int)seed);
    var mirror = new MirrorWorld((int)seed);
    var tiering = new TieringWorld((int)seed);
    var balancing = new BalancingWorld((int)seed);
    var (stateTopic, placement) = (new StateTopicWorld((int)seed), new PlacementWorld((int)seed));
    var membership = new MembershipWorld((int)seed);
    World? drill = null;
    string? problem = null;
    try
    {
        if (runsAll || options["registry"] > 0)
        {
            registry.Run();
        }

        if (runsAll || options["services"] > 0)
        {
            stateTopic.Run();
            placement.Run();
        }

        if (runsAll || options["membership"] > 0)
        {
            membership.Run();
        }

        if (runsAll || options["mirroring"] > 0)
        {
            mirror.Run();
        }

        if (runsAll || options["tiering"] > 0)
        {
            tiering.Run();
        }

        if (runsAll || options["balancing"] > 0)
        {
            balancing.Run();
        }

        if (runsAll)
        {
            world.Run(options["steps"]);
            // A drill takes longer than a run with random faults. The stride is coprime with the number of faults.
            drill = seed % 3 == 0 ? new World(world.Shape) : null;
            drill?.RunDrill();
        }
    }
    catch (Exception e)
    {
        problem = e is LawBrokenException ? e.Message : e.ToString();
    }

    lock (gate)
    {
        (passed, failed) = problem is null ? (passed + 1, failed) : (passed, failed + 1);
        steps += world.Steps;
        (schemaChanges, fencedChanges) = (schemaChanges + registry.Committed, fencedChanges + registry.Fenced);
        (mirrored, mirrorStops) = (mirrored + mirror.Copied, mirrorStops + mirror.Stops);
        (tiered, remoteTruncations) = (tiered + tiering.Copied, remoteTruncations + tiering.Truncations);
        (balancerMoves, balancerCancellations) = (balancerMoves + balancing.Moves, balancerCancellations + balancing.Cancellations);
        (injuries, withdrawals) = (injuries + world.Sickness.Injuries, withdrawals + world.Sickness.Withdrawals);
        (stateChanges, handovers) = (stateChanges + stateTopic.Committed, handovers + placement.Handovers);
        removals += membership.Removals;
        voterChanges += membership.VoterChanges;
        undeletes += world.Undeletion.Count;
        acknowledged += world.Checks.Acknowledged;
        offsets += world.GroupLaws.Acknowledged;
        committed += world.TransactionLaws.Committed;
        overtaken += world.TransactionLaws.Overtaken;
        shared += world.SharingLaws.Done;
        foreach (var (family, pause) in drill?.Progress.LongestPauses ?? [])
        {
            pauses.TryAdd(drill!.Drill.Fault, new long[Enum.GetValues<ApiFamily>().Length]);
            pauses[drill.Drill.Fault][(int)family] = Math.Max(pause, pauses[drill.Drill.Fault][(int)family]);
        }

        if (problem is not null)
        {
            if (options["until-failure"] > 0)
            {
                loop.Stop();
            }

            Console.WriteLine($"seed {seed} failed after {world.Steps} steps: {problem}");
            Console.WriteLine($"  replay: tests/Simulation/run --seed {seed} {(drill is null ? $"--steps {options["steps"]}" : "--drill 1")}");
        }

        if ((passed + failed) % Math.Max(50, options["seeds"] / 20) == 0)
        {
            Console.WriteLine($"{passed + failed} of {options["seeds"]} seeds, {steps:N0} steps, {acknowledged:N0} records acknowledged, {clock.Elapsed.TotalSeconds:F0} s");
        }
    }
});
Console.WriteLine($"{"longest pause, ms",-18}{string.Concat(Enum.GetNames<ApiFamily>().Select(name => $"{name,17}"))}");
foreach (var (fault, longest) in pauses)
{
    Console.WriteLine($"{fault,-18}{string.Concat(longest.Select(pause => $"{pause,17}"))}");
}

Console.WriteLine($"{steps:N0} steps in {clock.Elapsed.TotalSeconds:F0} s, {acknowledged:N0} records and {offsets:N0} offsets acknowledged, {committed:N0} transactions committed, {shared:N0} records of share groups done");
Console.WriteLine($"{overtaken:N0} transactions were ended by what was meant for another one, as only transaction.version 0 and 1 allow");
Console.WriteLine($"{injuries:N0} starts with damaged or older files, {withdrawals:N0} elected replicas yielded to a better log");
Console.WriteLine($"{schemaChanges:N0} changes of the schema registry committed, {fencedChanges:N0} stale ones rejected");
Console.WriteLine($"{stateChanges:N0} changes of state topics committed, {handovers:N0} leases handed over");
Console.WriteLine($"{undeletes:N0} deleted topics undeleted");
Console.WriteLine($"{removals:N0} members removed, {voterChanges:N0} voters added or removed");
Console.WriteLine($"{mirrored:N0} batches mirrored, {mirrorStops:N0} truncations and gaps detected");
Console.WriteLine($"{tiered:N0} segments tiered, {remoteTruncations:N0} remote logs truncated after unclean elections");
Console.WriteLine($"{balancerMoves:N0} automatic moves started, {balancerCancellations:N0} cancelled");
Console.WriteLine($"{passed} passed, {failed} failed");
return failed == 0 ? 0 : 1;
