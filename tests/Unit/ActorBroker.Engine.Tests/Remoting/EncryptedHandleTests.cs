using System.Threading.Channels;
using ActorBroker.Engine.Remoting;
using ActorBroker.Harness.Tls;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace ActorBroker.Engine.Tests.Remoting;

public sealed class EncryptedHandleTests
{
    private const int MostBytes = 4 << 20;

    [Fact]
    public async Task Frames_of_all_sizes_and_of_several_threads_arrive_whole()
    {
        using var certificates = new TestPeers();
        var (dialler, listener) = await Connect(certificates);
        int[] sizes = [0, 1, 16_384, 16_385, 1_000_000, MostBytes];
        var reader = new Reader(listener);

        await Task.WhenAll(sizes.Select((size, i) => Task.Run(() => Assert.True(dialler.Write(FrameOf(size, (byte)i))))));

        var arrived = new List<int>();
        for (var i = 0; i < sizes.Length; i++)
        {
            var payload = ((InboundPayload)await reader.Next()).Payload;
            Assert.Equal(FrameOf(payload.Length, (byte)Array.IndexOf(sizes, payload.Length)), payload);
            arrived.Add(payload.Length);
        }

        Assert.Equal(sizes, arrived.Order());
    }

    [Fact]
    public async Task The_end_below_is_the_end_above_and_nothing_can_be_sent_after_it()
    {
        using var certificates = new TestPeers();
        var (dialler, listener) = await Connect(certificates);
        var (near, far) = (new Reader(dialler), new Reader(listener));

        dialler.Disassociate("the test ends it", NoLogger.Instance);

        Assert.IsType<Disassociated>(await far.Next());
        Assert.IsType<Disassociated>(await near.Next());
        Assert.False(dialler.Write(FrameOf(10, 1)));
    }

    [Fact]
    public async Task A_frame_that_is_too_long_ends_the_connection()
    {
        using var certificates = new TestPeers();
        var (dialler, listener) = await Connect(certificates);
        var reader = new Reader(listener);

        dialler.Write(FrameOf(MostBytes + 1, 1));

        Assert.IsType<Disassociated>(await reader.Next());
    }

    private static ByteString FrameOf(int length, byte content) => ByteString.CopyFrom(Enumerable.Repeat(content, length).ToArray());

    private static async Task<(AssociationHandle Dialler, AssociationHandle Listener)> Connect(TestPeers certificates)
    {
        var (near, far) = MemoryHandle.Pair();
        var (dialler, listener) = (Encryptor(), Encryptor());
        var both = await Task.WhenAll(Task.Run(() => dialler.PrepareAsync(near, isDialler: true)), Task.Run(() => listener.PrepareAsync(far, isDialler: false))).WaitAsync(Eventually.Deadline);
        Assert.All(both, static one => Assert.Null(one.Objection));
        return (both[0].Handle, both[1].Handle);

        PeerEncryptor Encryptor() => new(certificates.Node(), MostBytes, Eventually.Deadline, NoLogger.Instance);
    }

    /// <summary>What comes up, in its order.</summary>
    private sealed class Reader : IHandleEventListener
    {
        private readonly Channel<IHandleEvent> events = Channel.CreateUnbounded<IHandleEvent>();

        public Reader(AssociationHandle handle) => handle.ReadHandlerSource.TrySetResult(this);

        public void Notify(IHandleEvent ev) => events.Writer.TryWrite(ev);

        public Task<IHandleEvent> Next() => events.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Deadline);
    }

    /// <summary>One end of a connection in memory.</summary>
    private sealed class MemoryHandle(Address local, Address remote) : AssociationHandle(local, remote)
    {
        private readonly Lock gate = new();
        private MemoryHandle? other;
        private volatile bool isClosed;

        public static (MemoryHandle Near, MemoryHandle Far) Pair()
        {
            var (one, two) = (new Address("akka.tcp", "test", "one", 1), new Address("akka.tcp", "test", "two", 2));
            var (near, far) = (new MemoryHandle(one, two), new MemoryHandle(two, one));
            (near.other, far.other) = (far, near);
            return (near, far);
        }

        public override bool Write(ByteString payload)
        {
            if (!isClosed)
            {
                other!.Tell(new InboundPayload(payload));
            }

            return !isClosed;
        }

        [Obsolete("As the base's.")]
        public override void Disassociate()
        {
            if (!isClosed)
            {
                isClosed = other!.isClosed = true;
                Tell(new Disassociated(DisassociateInfo.Shutdown));
                other.Tell(new Disassociated(DisassociateInfo.Shutdown));
            }
        }

        private void Tell(IHandleEvent ev)
        {
            lock (gate)
            {
                ReadHandlerSource.Task.GetAwaiter().GetResult().Notify(ev);
            }
        }
    }
}
