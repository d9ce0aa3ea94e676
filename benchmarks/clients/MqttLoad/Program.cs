// The load generator of benchmarks/services/mqtt, for Linux. It prints lines of an event and a count, and fails on any wrong response.
using ActorBroker.MqttLoad;

if (args is not [("publish" or "fan-out" or "idle" or "failover" or "rehearsal") and var workload, _, ..])
{
    Console.Error.WriteLine(
        "Usage: MqttLoad publish|fan-out|idle|failover|rehearsal ports=PORT,... [clients=1000] [window=1] [size=100] [qos=1] "
        + "[persistent=0] [seconds=10]");
    return 2;
}

var (loop, options) = (new EventLoop(), LoadOptions.Parse(args[1..]));
try
{
    switch (workload)
    {
        case "publish":
            new PublishWorkload(options).Run(loop);
            break;
        case "fan-out":
            new FanOutWorkload(options).Run(loop);
            break;
        case "idle":
            HoldIdleConnections();
            break;
        default:
            new FailoverWorkload(loop, options).Run(isRehearsal: workload == "rehearsal");
            break;
    }

    return 0;
}
catch (Exception error) when (error is IOException or InvalidDataException or TimeoutException)
{
    Console.Error.WriteLine($"The {workload} workload failed: {error.Message}");
    return 1;
}

// Each client has one subscription. They stay connected until the standard input is closed.
void HoldIdleConnections()
{
    var clients = Enumerable.Range(0, options.Clients).Select(index =>
        new Connection(loop, Packets.EncodeConnect($"{options.Name}-{index}", options.IsPersistent))
        {
            Subscription = Packets.EncodeSubscribe($"{options.Name}/{index}/command", options.Qos),
        });
    loop.ConnectAll(clients, options.Ports[0]);
    Console.WriteLine($"ready {options.Clients}");
    for (var input = Task.Run(Console.In.ReadToEnd); !input.IsCompleted;)
    {
        loop.Poll();
    }

    Console.WriteLine($"done {options.Clients}");
}
