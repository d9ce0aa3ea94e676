using ActorBroker.Amqp.Wire;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Amqp.Tests.Protocol;

[Collection(nameof(AmqpClusters))]
public sealed class AmqpFrameTests(AmqpClusters clusters)
{
    private static readonly Dictionary<string, (int Code, Action<RawAmqpClient> Send)> BadInput = new()
    {
        ["frame type"] = (501, c => c.Output.Begin((AmqpFrameType)9, 1).End()),
        ["frame end"] = (501, c => c.Output.Bytes([8, 0, 0, 0, 0, 0, 0, 0xCD])),
        ["frame size"] = (501, c => c.Output.Bytes([3, 0, 1, 0xFF, 0xFF, 0xFF, 0xFF])),
        ["short method"] = (501, c => c.Output.Method(1, MethodId.BasicAck).Byte(1).End()),
        ["long method"] = (501, c => c.Output.Method(1, MethodId.TxSelect).Byte(1).End()),
        ["table size"] = (501, c => c.Named(MethodId.QueueDeclare, "").Byte(0).UInt32(uint.MaxValue).End()),
        ["field type"] = (501, c => c.Named(MethodId.QueueDeclare, "").Byte(0).UInt32(3).ShortString("a").Byte((byte)'?').End()),
        ["long body"] = (501, c => Body(c, announced: 1, sent: 2)),
        ["deep table"] = (502, c => c.Named(MethodId.QueueDeclare, "").Byte(0)
            .Table(Enumerable.Range(0, 25).Aggregate(FieldTable.Empty, static (inner, _) => FieldTable.Of(("a", inner)))).End()),
        ["server's method"] = (503, c => c.Output.Method(1, MethodId.BasicDeliver).End()),
        ["second tune"] = (503, c => c.Output.Method(0, MethodId.ConnectionTuneOk).UInt16(1).UInt32(8192).UInt16(0).End()),
        ["closed channel"] = (504, c => c.Output.Method(2, MethodId.TxSelect).End()),
        ["channel 0"] = (504, c => c.Output.Method(0, MethodId.TxSelect).End()),
        ["second open"] = (504, c => c.OpenChannel(1)),
        ["lone body"] = (505, c => c.Output.Begin(AmqpFrameType.Body, 1).Byte(1).End()),
        ["interrupted content"] = (505, c => Body(c, announced: 2, sent: 1).Method(1, MethodId.TxSelect).End()),
        ["heartbeat's channel"] = (505, c => c.Output.Begin(AmqpFrameType.Heartbeat, 1).End()),
        ["channel limit"] = (530, c => c.OpenChannel(101)),
        ["unknown method"] = (540, c => c.Output.Method(1, (MethodId)0x00630001).End()),
        ["recover in place"] = (540, c => c.Output.Method(1, MethodId.BasicRecover).Flag(false).End()),
        ["flow off"] = (540, c => c.Output.Method(1, MethodId.ChannelFlow).Flag(false).End()),
    };

    public static TheoryData<string> Inputs => [.. BadInput.Keys];

    [Theory]
    [MemberData(nameof(Inputs))]
    public async Task Bad_input_closes_only_its_connection(string input)
    {
        using var bystander = await RawAmqpClient.OpenAsync(clusters.Single);
        using var client = await RawAmqpClient.OpenAsync(clusters.Single);

        BadInput[input].Send(client);

        Assert.Equal(BadInput[input].Code, (await client.ExpectCloseAsync()).Code);
        bystander.Output.Method(1, MethodId.ChannelFlow).Flag(true).End();
        await bystander.ExpectAsync(MethodId.ChannelFlowOk);
    }

    [Theory]
    [InlineData("AMQP\0\u0002\0\0")]
    [InlineData("SSH-2.0-client\r\n")]
    public async Task Another_protocol_gets_the_supported_header(string greeting)
    {
        using var client = await RawAmqpClient.DialAsync(clusters.Single.Kafka.AmqpAddress.Port);
        using var response = new MemoryStream();

        await client.Stream.WriteAsync(RawText.Encode(greeting));
        await client.Stream.CopyToAsync(response);

        Assert.Equal(RawAmqpClient.ProtocolHeader, response.ToArray());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4095)]
    [InlineData(131_073)]
    public async Task A_frame_size_outside_the_limits_is_not_allowed(uint size)
    {
        using var client = await RawAmqpClient.DialAsync(clusters.Single.Kafka.AmqpAddress.Port);
        await client.LoginAsync("PLAIN", "\0guest\0guest"u8.ToArray());
        await client.ExpectAsync(MethodId.ConnectionTune);

        client.Output.Method(0, MethodId.ConnectionTuneOk).UInt16(1).UInt32(size).UInt16(0).End();

        Assert.Equal(530, (await client.ExpectCloseAsync()).Code);
        client.Output.Method(0, MethodId.ConnectionCloseOk).End();
        Assert.Null(await client.ReadAsync());
    }

    [Fact]
    public async Task A_failed_channel_ignores_frames_until_it_is_closed_and_can_then_be_reopened()
    {
        using var client = await RawAmqpClient.OpenAsync(clusters.Single);
        client.Output.Method(1, MethodId.TxSelect).End();
        client.Output.Method(1, MethodId.ConfirmSelect).Flag(false).End();
        client.Publish("none", [1], mandatory: true);
        client.Output.Method(1, MethodId.ChannelClose).UInt16(200).ShortString("").UInt32(0).End();

        await client.ExpectAsync(MethodId.TxSelectOk);
        Assert.Equal(
            (406, "PRECONDITION_FAILED - cannot switch from tx to confirm mode"), await client.ExpectCloseAsync(MethodId.ChannelClose));
        await client.ExpectAsync(MethodId.ChannelCloseOk);
        client.Output.Method(1, MethodId.ChannelCloseOk).End();
        client.OpenChannel(1);
        client.Output.Method(1, MethodId.ConfirmSelect).Flag(true).End();
        client.Publish("none", [1], mandatory: true);

        await client.ExpectAsync(MethodId.ChannelOpenOk, MethodId.BasicReturn, MethodId.BasicAck);
    }

    [Fact]
    public async Task Frames_may_arrive_one_byte_at_a_time()
    {
        using var client = await RawAmqpClient.OpenAsync(clusters.Single);
        client.Publish("none", [1, 2, 3], mandatory: true);
        client.Output.TryTake(out var bytes);

        foreach (var one in bytes)
        {
            await client.Stream.WriteAsync(new[] { one });
        }

        await client.ExpectAsync(MethodId.BasicReturn);
        await client.ReadAsync();
        Assert.Equal([1, 2, 3], (await client.ReadAsync())!.Payload);
    }

    private static AmqpWriter Body(RawAmqpClient client, ulong announced, int sent)
    {
        client.BeginPublish("none", announced);
        client.Output.Begin(AmqpFrameType.Body, 1).Bytes(new byte[sent]).End();
        return client.Output;
    }
}
