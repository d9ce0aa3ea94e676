using System.Buffers.Binary;

namespace ActorBroker.MqttLoad;

/// <summary>
/// One publisher sends numbered messages to all subscribers. It stays within a window of the slowest subscriber, so a broker never has
/// a reason to drop a message.
/// </summary>
internal sealed class FanOutWorkload(LoadOptions options)
{
    /// <summary>The number of subscribers that have not received a message, indexed by its number modulo the window.</summary>
    private readonly int[] missing = new int[options.Window];

    private long published;
    private long completed;
    private long deliveries;

    public void Run(EventLoop loop)
    {
        var publisher = new Publisher(loop, this, options);
        var subscribers = Enumerable.Range(0, options.Clients).Select(index => new Subscriber(loop, this, options, index)
        {
            Subscription = Packets.EncodeSubscribe($"{options.Name}/all", options.Qos),
        });
        loop.ConnectAll([.. subscribers, publisher], options.Ports[0]);
        loop.RunReporting(options.Duration, () => deliveries, publisher.FillWindow);
        loop.RunUntil("every subscriber has every message", () => completed == published);
        Console.WriteLine($"done {deliveries}");
    }

    private sealed class Publisher(EventLoop loop, FanOutWorkload workload, LoadOptions options)
        : Connection(loop, Packets.EncodeConnect($"{options.Name}-publisher", isPersistent: false))
    {
        private readonly byte[] packet = Packets.EncodePublish($"{options.Name}/all", options.Qos, options.PayloadBytes);

        public void FillWindow()
        {
            for (; workload.published - workload.completed < options.Window; workload.published++)
            {
                if (options.Qos > 0)
                {
                    var packetId = (ushort)((workload.published % ushort.MaxValue) + 1);
                    BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(^(options.PayloadBytes + 2)), packetId);
                }

                BinaryPrimitives.WriteInt64LittleEndian(packet.AsSpan(^options.PayloadBytes), workload.published);
                workload.missing[workload.published % options.Window] = options.Clients;
                Write(packet);
            }

            Flush();
        }

        protected override void OnAcknowledged(int packetId)
        {
            // The subscribers confirm that the message has arrived.
        }
    }

    private sealed class Subscriber(EventLoop loop, FanOutWorkload workload, LoadOptions options, int index)
        : Connection(loop, Packets.EncodeConnect($"{options.Name}-{index}", options.IsPersistent))
    {
        private long expected;

        protected override void OnMessage(int qos, ReadOnlySpan<byte> payload)
        {
            var number = BinaryPrimitives.ReadInt64LittleEndian(payload);
            if (number != expected++ || qos != options.Qos || payload.Length != options.PayloadBytes)
            {
                throw new InvalidDataException($"Expected message {expected - 1}, but got {number} (QoS {qos}, {payload.Length} bytes).");
            }

            workload.deliveries++;
            workload.completed += --workload.missing[number % options.Window] == 0 ? 1 : 0;
        }
    }
}
