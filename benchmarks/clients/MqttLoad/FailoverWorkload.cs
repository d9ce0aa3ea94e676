namespace ActorBroker.MqttLoad;

/// <summary>
/// Devices with a persistent session, a subscription and a will connect to the first port. When they lose their connections, a message
/// is published for each device, and all reconnect to the other ports concurrently.
/// </summary>
internal sealed class FailoverWorkload(EventLoop loop, LoadOptions options)
{
    private const int BackoffMs = 100;

    private Publisher? publisher;
    private int resumed;
    private int delivered;
    private int attempts;

    /// <param name="isRehearsal">Whether the devices close their own connections, which warms up the brokers.</param>
    public void Run(bool isRehearsal)
    {
        var devices = Enumerable.Range(0, options.Clients).Select(index => new Device(loop, this, options.Name, index)
        {
            Subscription = Packets.EncodeSubscribe(CommandTopic(index), 1),
        }).ToList();
        loop.ConnectAll(devices, options.Ports[0]);
        loop.ConnectAll([publisher = new(loop, this, options)], options.Ports[1]);
        Console.WriteLine($"ready {devices.Count}");
        if (isRehearsal)
        {
            devices.ForEach(static device => device.Close("rehearsal"));
        }

        loop.RunUntil("every session is resumed", () => resumed == devices.Count);
        Console.WriteLine($"resumed {attempts}");
        loop.RunUntil("every device has its message", () => delivered == devices.Count);
        Console.WriteLine($"done {delivered}");
    }

    private string CommandTopic(int index) => $"{options.Name}/{index}/command";

    private int SurvivingPort(int index) => options.Ports[1 + (index % (options.Ports.Length - 1))];

    private sealed class Device(EventLoop loop, FailoverWorkload workload, string name, int index)
        : Connection(loop, Packets.EncodeConnect($"{name}-{index}", isPersistent: true, willTopic: $"{name}/{index}/status"))
    {
        private int attempts;
        private bool hasResumed;
        private bool hasMessage;

        protected override void OnConnected(bool isSessionPresent)
        {
            if (attempts > 0)
            {
                workload.resumed += !isSessionPresent ? throw new InvalidDataException($"Session {index} was lost.") : hasResumed ? 0 : 1;
                hasResumed = true;
            }
        }

        protected override void OnMessage(int qos, ReadOnlySpan<byte> payload)
        {
            workload.delivered += hasMessage ? 0 : 1;
            hasMessage = true;
        }

        protected override void OnClosed(string reason)
        {
            (workload.publisher ?? throw new IOException($"Device {index} was disconnected before the failure: {reason}.")).Start();
            var port = workload.SurvivingPort(index + attempts);
            Loop.Schedule(attempts++ == 0 ? 0 : BackoffMs, () => Open(port));
            workload.attempts++;
        }
    }

    private sealed class Publisher(EventLoop loop, FailoverWorkload workload, LoadOptions options)
        : Connection(loop, Packets.EncodeConnect($"{options.Name}-publisher", isPersistent: false))
    {
        private readonly Dictionary<int, byte[]> unacknowledged = Enumerable.Range(1, options.Clients)
            .ToDictionary(static id => id, id => Packets.EncodePublish(workload.CommandTopic(id - 1), 1, options.PayloadBytes, id));

        private bool hasStarted;

        public void Start()
        {
            if (!hasStarted)
            {
                hasStarted = true;
                OnConnected(isSessionPresent: false);
                Flush();
            }
        }

        protected override void OnConnected(bool isSessionPresent)
        {
            foreach (var packet in unacknowledged.Values.Where(_ => hasStarted && IsReady))
            {
                Write(packet);
            }
        }

        protected override void OnAcknowledged(int packetId) => unacknowledged.Remove(packetId);

        protected override void OnClosed(string reason) => Loop.Schedule(BackoffMs, () => Open(options.Ports[1]));
    }
}
