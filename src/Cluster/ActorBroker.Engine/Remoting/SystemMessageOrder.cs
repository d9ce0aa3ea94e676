namespace ActorBroker.Engine.Remoting;

/// <summary>
/// The system messages that came from one incarnation of an actor system. Akka.Remote numbers them, keeps those that came too early, and lists each number that is missing before them: a number far ahead
/// would make it list billions. Any thread.
/// </summary>
internal sealed class SystemMessageOrder
{
    /// <summary>What a sender keeps unacknowledged at most: <c>akka.remote.system-message-buffer-size</c>.</summary>
    public const int MaxAhead = 20_000;

    /// <summary>Bytes of messages that may wait for those before them. Connections keep the order, so next to none do.</summary>
    public const int MaxWaitingBytes = 4 << 20;

    private readonly HashSet<long> early = [];
    private long next;
    private int waitingBytes;

    /// <summary>Notes a message.</summary>
    /// <returns>False when a node would not send it: the connection has to end before Akka.Remote sees the message.</returns>
    public bool Accepts(long sequence, int bytes)
    {
        lock (early)
        {
            if (sequence == next)
            {
                do
                {
                    next++;
                }
                while (early.Remove(next));
                waitingBytes = early.Count == 0 ? 0 : waitingBytes;
                return true;
            }

            if (sequence < next)
            {
                return sequence >= 0; // sent again
            }

            if (sequence - next > MaxAhead || waitingBytes + bytes > MaxWaitingBytes)
            {
                return false;
            }

            waitingBytes += early.Add(sequence) ? bytes : 0;
            return true;
        }
    }
}

/// <summary>The order of system messages for each peer, over its connections: Akka.Remote goes on where the last one ended. Any thread.</summary>
internal sealed class SystemMessageOrders
{
    private const int MaxPeers = 1_000;

    private readonly Dictionary<string, (ulong Uid, SystemMessageOrder Order)> peers = [];
    private readonly Queue<string> oldestFirst = new();

    /// <summary>That of an incarnation.</summary>
    /// <param name="address">Of its actor system.</param>
    public SystemMessageOrder Of(string address, ulong uid)
    {
        lock (peers)
        {
            if (peers.TryGetValue(address, out var known) && known.Uid == uid)
            {
                return known.Order;
            }

            if (!peers.ContainsKey(address))
            {
                if (peers.Count >= MaxPeers)
                {
                    peers.Remove(oldestFirst.Dequeue());
                }

                oldestFirst.Enqueue(address);
            }

            var order = new SystemMessageOrder();
            peers[address] = (uid, order);
            return order;
        }
    }
}
