using StreamsSuite;

switch (args)
{
    case ["faults", .. var options]:
        return await FaultRun.RunAsync(options);
    case ["fault-instance", var bootstrap, var number, var directory]:
        await FaultTopology.RunAsync(bootstrap, int.Parse(number), directory);
        return 0;
    default:
        Console.Error.WriteLine("Start this program with one of the scripts in tests/Streams.");
        return 2;
}
