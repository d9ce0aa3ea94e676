// A worker process of benchmarks/clients/streams. It reads one command per line, and replies with "done" and a number.
using StreamsWorker;

if (args is not [var library, var bootstrap, var stateDirectory])
{
    Console.Error.WriteLine("Start this program with benchmarks/clients/streams.");
    return 2;
}

var data = new WorkloadData(bootstrap);
Func<Task> stop = static () => Task.CompletedTask;
while (Console.ReadLine() is { } line)
{
    var result = 0.0;
    switch (line.Split(' '))
    {
        case ["fill", var topic, var records, var keys]:
            await data.FillAsync(topic, int.Parse(records), int.Parse(keys));
            break;
        case ["wait", var id, var input, var records]:
            await data.WaitAsync(id, input, int.Parse(records));
            break;
        case ["check", var id, var workload, var input]:
            result = await data.CheckAsync(id, workload, input) ? 1 : 0;
            break;
        case ["start", var id, var workload, var input, var guarantee]:
            var run = new WorkloadRun(bootstrap, stateDirectory, id, workload, input, guarantee == "exactly-once");
            stop = await (library == "Streamiz" ? StreamizWorkloads.StartAsync(run) : ActorBrokerWorkloads.StartAsync(run, library));
            break;
        case ["stop"]:
            await stop();
            stop = static () => Task.CompletedTask;
            break;
        case ["restore", var id, var input, var keys]:
            var empty = Path.Combine(stateDirectory, Path.GetRandomFileName());
            result = await ActorBrokerWorkloads.RestoreAsync(new(bootstrap, empty, id, "count", input, false), library, int.Parse(keys));
            break;
        default:
            throw new ArgumentException($"Unknown command: {line}");
    }

    Console.WriteLine($"done {result}");
}

return 0;
