using System.Buffers.Binary;

namespace ActorBroker.MqttLoad;

/// <summary>Each client publishes at QoS 1 to its own topic, and sends another message for each PUBACK.</summary>
internal sealed class PublishWorkload(LoadOptions options)
{
    private long sent;
    private long acknowledged;
    private bool isStopping;

    public void Run(EventLoop loop)
    {
        var publishers = Enumerable.Range(0, options.Clients).Select(index => new Publisher(loop, this, options, index)).ToList();
        loop.ConnectAll(publishers, options.Ports[0]);
        publishers.ForEach(static publisher => publisher.Start());
        loop.RunReporting(options.Duration, () => acknowledged);
        isStopping = true;
        loop.RunUntil("every message is acknowledged", () => acknowledged == sent);
        Console.WriteLine($"done {acknowledged}");
    }

    private sealed class Publisher(EventLoop loop, PublishWorkload workload, LoadOptions options, int index)
        : Connection(loop, Packets.EncodeConnect($"{options.Name}-{index}", isPersistent: false))
    {
        private readonly byte[] packet = Packets.EncodePublish($"{options.Name}/{index}/temperature", 1, options.PayloadBytes);
        private readonly HashSet<int> inFlight = [];
        private int lastId;

        public void Start()
        {
            while (inFlight.Count < options.Window)
            {
                Publish();
            }

            Flush();
        }

        protected override void OnAcknowledged(int packetId)
        {
            workload.acknowledged += inFlight.Remove(packetId) ? 1 : throw new InvalidDataException($"Packet {packetId} is not in flight.");
            if (!workload.isStopping)
            {
                Publish();
            }
        }

        private void Publish()
        {
            lastId = (lastId % ushort.MaxValue) + 1;
            inFlight.Add(lastId);
            BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(^(options.PayloadBytes + 2)), (ushort)lastId);
            Write(packet);
            workload.sent++;
        }
    }
}
