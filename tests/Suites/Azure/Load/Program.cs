// The clients of the fault scenario. The arguments are the nodes' connection strings. Each line of input is a command, and
// gets one line that starts with "ok" or "failed":
//   progress 1 3   Waits until every worker of these nodes has completed another operation.
//   verify         Stops the senders, waits for the receivers, and checks what the cluster holds.
using System.Globalization;
using AzureLoad;

var workers = new Workers(args);
Workload[] workloads =
    [new QueueWorkload(workers), new SessionWorkload(workers), new TransactionWorkload(workers), new HubWorkload(workers)];
await Task.WhenAll(args.Select(Workers.WarmUpAsync));
foreach (var workload in workloads)
{
    await workload.StartAsync();
}

while (await Console.In.ReadLineAsync() is { } command)
{
    var result = "";
    try
    {
        if (command.Split(' ') is ["progress", .. var nodes])
        {
            result = await workers.WaitForProgressAsync([.. nodes.Select(static node => int.Parse(node, CultureInfo.InvariantCulture))]);
        }
        else
        {
            await workers.StopSendersAsync();
            result = string.Join("; ", await Task.WhenAll(workloads.Select(static workload => workload.VerifyAsync())));
        }
    }
    catch (TimeoutException error)
    {
        workers.Expect(false, error.Message);
    }

    Console.WriteLine(workers.Violations.IsEmpty ? $"ok {result}" : $"failed {string.Join("; ", workers.Violations.Take(5))}");
}
