using ActorBroker.Harness;
using ActorBroker.QueueSimulation;

var options = new Options(args, "seeds", "first", "seed", "max-failures");
var only = options.Number("seed", 0);
var (passed, failed, deliveries) = (0, 0, 0L);
foreach (var seed in only > 0 ? [only] : Enumerable.Range(options.Number("first", 1), options.Number("seeds", 200)))
{
    var scenario = new Scenario(new Timeline(seed, isTraced: only > 0));
    var violation = await Task.Run(scenario.RunAsync);
    deliveries += scenario.Ledger.Deliveries;
    if (violation is not null)
    {
        Console.WriteLine($"FAILED seed {seed} ({scenario}): {violation}");
        if (++failed == options.Number("max-failures", 20))
        {
            break;
        }
    }
    else if (++passed % 500 == 0)
    {
        Console.WriteLine($"{passed} seeds have passed");
    }
}

Console.WriteLine($"{deliveries} deliveries");
Console.WriteLine($"{passed} passed, {failed} failed");
return failed == 0 ? 0 : 1;
