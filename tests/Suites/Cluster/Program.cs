using ActorBroker.Faults;
using ActorBroker.Faults.Brokers;
using ActorBroker.Faults.Mirroring;
using ActorBroker.Faults.Progress;
using ActorBroker.Faults.Registry;
using ActorBroker.Faults.Runtime;
using ActorBroker.Faults.Shares;
using ActorBroker.Faults.Transactions;
using ActorBroker.Harness;

// Real processes and real faults: a cluster of actor systems, and of brokers. As `node NAME FILE…` this program is one of those processes.
if (args is ["node", var name, .. var files])
{
    return NodeProgram.Run(name, files);
}

string[] flags = ["--short", "--transactions", "--shares", "--progress"];
var options = new Options([.. args.Where(argument => !flags.Contains(argument))], "only", "rounds", "minutes", "faults", "seed", "max-pause");
var minutes = options.Number("minutes", 0);
var time = TimeSpan.FromMinutes(minutes);
var progress = ProgressScenarios.All(TimeSpan.FromSeconds(options.Number("max-pause", ProgressScenarios.DefaultMaxPauseSeconds)));
var registry = RegistryScenario.Create(options.Number("rounds", RegistryScenario.DefaultRounds));
return new Suite(options, args.Contains("--short")).Run((minutes, args.Contains("--transactions"), args.Contains("--shares")) switch
{
    _ when args.Contains("--progress") => [.. progress.Where(static scenario => !scenario.InShort)],
    (0, true, _) => TransactionScenarios.All,
    (0, _, true) => ShareScenarios.All,
    (0, _, _) =>
    [
        .. RuntimeScenarios.All, .. BrokerScenarios.All, .. TransactionScenarios.All, .. ShareScenarios.All, .. progress, registry,
        MirroringScenario.Scenario,
    ],
    (_, true, _) => [TransactionScenarios.Random(time)],
    (_, _, true) => [ShareScenarios.Random(time)],
    _ => [BrokerScenarios.Random(time)],
});
