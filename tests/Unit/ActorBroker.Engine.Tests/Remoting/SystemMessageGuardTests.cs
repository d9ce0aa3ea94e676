using System.Buffers.Binary;
using System.Text;
using ActorBroker.Engine.Remoting;

namespace ActorBroker.Engine.Tests.Remoting;

/// <summary>A number far ahead makes Akka.Remote list all that are missing: such a message must not reach it.</summary>
public sealed class SystemMessageGuardTests
{
    private readonly SystemMessageOrders orders = new();

    [Fact]
    public void Messages_in_order_pass_and_may_come_again()
    {
        var guard = new SystemMessageGuard(orders);

        Assert.All([0L, 1, 2, 1, 2, 3], sequence => Assert.Null(guard.Refuse(Message(sequence))));
    }

    [Fact]
    public void A_message_far_ahead_is_refused()
    {
        var guard = new SystemMessageGuard(orders);
        guard.Refuse(Message(0));

        Assert.Null(guard.Refuse(Message(SystemMessageOrder.MaxAhead)));
        Assert.Contains("is out of sequence", guard.Refuse(Message(SystemMessageOrder.MaxAhead + 2)), StringComparison.Ordinal);
        Assert.Contains("is out of sequence", guard.Refuse(Message(long.MaxValue)), StringComparison.Ordinal);
        Assert.Contains("is out of sequence", guard.Refuse(Message(-2)), StringComparison.Ordinal);
    }

    [Fact]
    public void Those_that_wait_for_an_earlier_one_are_bounded()
    {
        var guard = new SystemMessageGuard(orders);
        var large = new byte[SystemMessageOrder.MaxWaitingBytes / 4];

        var accepted = Enumerable.Range(1, 10).TakeWhile(sequence => guard.Refuse(Message(sequence, large)) is null).Count();

        Assert.Equal(3, accepted);
    }

    [Fact]
    public void Ordinary_messages_have_no_number() => Assert.Null(new SystemMessageGuard(orders).Refuse(Message(-1)));

    [Fact]
    public void The_next_connection_of_an_incarnation_goes_on_where_the_last_one_ended()
    {
        var first = new SystemMessageGuard(orders);
        Assert.Null(first.Refuse(Associate(uid: 5)));
        for (var sequence = 0; sequence <= SystemMessageOrder.MaxAhead; sequence++)
        {
            first.Refuse(Message(sequence));
        }

        var (next, other) = (new SystemMessageGuard(orders), new SystemMessageGuard(orders));
        next.Refuse(Associate(uid: 5));

        Assert.Null(next.Refuse(Message(SystemMessageOrder.MaxAhead + 1)));

        other.Refuse(Associate(uid: 6));
        Assert.NotNull(other.Refuse(Message(SystemMessageOrder.MaxAhead + 2)));
    }

    [Fact]
    public void Bytes_that_are_no_frame_are_refused()
    {
        var random = new Random(1);
        for (var i = 0; i < 10_000; i++)
        {
            var frame = random.Next(2) == 0 ? Message(random.Next(9)) : Associate(5);
            frame[random.Next(frame.Length)] ^= (byte)random.Next(1, 256);

            _ = new SystemMessageGuard(orders).Refuse(frame); // throws nothing
        }

        Assert.Contains("violates the Akka.NET protocol", new SystemMessageGuard(orders).Refuse([0x0a, 0x7f]), StringComparison.Ordinal);
    }

    private static byte[] Message(long sequence, byte[]? payload = null) => Field(1, Field(2, [.. Field(2, Field(1, payload ?? [1])), .. Fixed(5, sequence)]));

    private static byte[] Associate(long uid)
    {
        byte[] origin = [.. Field(1, Encoding.UTF8.GetBytes("test")), .. Field(2, Encoding.UTF8.GetBytes("127.0.0.9")), 3 << 3, 99];
        return Field(2, [1 << 3, 1, .. Field(2, [.. Field(1, origin), .. Fixed(2, uid)])]);
    }

    private static byte[] Field(int number, byte[] content)
    {
        List<byte> length = [];
        var rest = content.Length;
        for (; rest >= 0x80; rest >>= 7)
        {
            length.Add((byte)(rest | 0x80));
        }

        return [(byte)((number << 3) | 2), .. length, (byte)rest, .. content];
    }

    private static byte[] Fixed(int number, long value)
    {
        var bytes = new byte[9];
        bytes[0] = (byte)((number << 3) | 1);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(1), value);
        return bytes;
    }
}
