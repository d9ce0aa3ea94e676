using HostedConsumersSuite;

switch (args)
{
    case ["faults", .. var options]:
        return await SuiteRun.RunAsync(options);
    case ["host", var group, var journal, var kind, .. var properties]:
        await WorkerHost.RunAsync(group, journal, isBatch: kind == "batch", properties);
        return 0;
    default:
        Console.Error.WriteLine("Start this program with tests/Suites/HostedConsumers/run.");
        return 2;
}
