using System.Collections.Concurrent;
using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Links.Tests;

public sealed class BlockedRoundTests
{
    [Fact]
    public async Task Messages_are_delivered_in_order_while_the_end_of_an_earlier_round_is_blocked()
    {
        using var receiver = new BlockingReceiver();
        await using var one = Start(1, new BlockingReceiver());
        await using var two = Start(2, receiver);
        var peers = new Dictionary<NodeId, HostPort> { [new(1)] = new("127.0.0.1", one.Port), [new(2)] = new("127.0.0.1", two.Port) };
        one.SetPeers(peers);
        two.SetPeers(peers);
        await Eventually.Holds(() => one.Send(new NodeId(2), TestMessages.Small(1, 0)) && !receiver.Numbers.IsEmpty);
        await Eventually.Holds(() => receiver.IsBlocked);

        for (var number = 1; number <= 100; number++)
        {
            Assert.True(one.Send(new NodeId(2), TestMessages.Small(1, number)));
        }

        await Eventually.Holds(() => receiver.Numbers.Contains(100));
        Assert.Equal(Enumerable.Range(1, 100).Select(static number => (long)number), receiver.Numbers.Where(static number => number > 0));
    }

    private static LinkNetwork Start(int id, ILinkReceiver receiver) => LinkNetwork.Start(
        new LinkOptions(new NodeId(id), "cluster", new LinkIncarnation(1, Guid.NewGuid()), new HostPort("127.0.0.1", 0)), receiver);

    /// <summary>Blocks at the end of the first round with a message, until it is disposed.</summary>
    private sealed class BlockingReceiver : ILinkReceiver, ILinkRound, IDisposable
    {
        private readonly TaskCompletionSource released = new();
        private int deliveringThread;
        private int blockedRounds;

        public ConcurrentQueue<long> Numbers { get; } = [];

        public bool IsBlocked => Volatile.Read(ref blockedRounds) > 0;

        public void OnMessage(NodeId from, LinkMessage message)
        {
            deliveringThread = Environment.CurrentManagedThreadId;
            Numbers.Enqueue(TestMessages.NumberOf(message));
        }

        public void OnRoom(NodeId node)
        {
        }

        public void OnNews(LinkNews news)
        {
        }

        public ILinkRound NewRound() => this;

        public void Begin()
        {
        }

        public void End()
        {
            if (deliveringThread == Environment.CurrentManagedThreadId && Interlocked.Increment(ref blockedRounds) == 1)
            {
                released.Task.Wait();
            }
        }

        public void Dispose() => released.SetResult();
    }
}
