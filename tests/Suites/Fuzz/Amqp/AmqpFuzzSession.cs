using System.Net;
using ActorBroker.Amqp.Channels;
using ActorBroker.Amqp.Connections;
using ActorBroker.Amqp.Wire;
using ActorBroker.Queues.Messages;
using ActorBroker.Services.Runtime;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Fuzz.Amqp;

/// <summary>Drives one connection's state machine without a socket, and checks that its output follows the protocol.</summary>
internal sealed class AmqpFuzzSession
{
    private const int Channels = 3;

    private readonly Random random;
    private readonly AmqpFrameSource source;
    private readonly ConnectionMailbox mailbox;
    private readonly AmqpConnection connection;
    private readonly TaskCompletionSource finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly bool[] isOpen = new bool[Channels + 1];
    private readonly ulong[] lastTags = new ulong[Channels + 1];
    private readonly ulong[] openTags = new ulong[Channels + 1];
    private byte[] input = [];
    private int maxFrameBytes = 4096;
    private bool hasServerClosed;
    private bool hasSentAll;

    public AmqpFuzzSession(ServiceContext context, ILogger logger, int seed)
    {
        (random, mailbox) = (new(seed), new(EndTurn, error => finished.TrySetException(error)) { ResumesAwaits = true });
        source = new(random);
        var address = new IPEndPoint(IPAddress.Loopback, 1);
        var caller = context.CreateCaller(Caller.Anonymous, context.Self.Groups, address.Address);
        connection = new(new(context, address, address, IsTls: false, _ => Task.FromResult(caller)), mailbox, logger);
    }

    public int Commands { get; private set; }

    public int Deliveries { get; private set; }

    /// <summary>Sends commands until the connection ends. It must finish without any timer.</summary>
    public async Task RunAsync()
    {
        var damageRate = random.Next(3) == 0 ? 0.02 : 0;
        mailbox.Post(connection.Start);
        mailbox.Post(() => Send(random.Next(20) == 0 ? source.Damage(source.Handshake()) : source.Handshake()));
        for (var steps = random.Next(1, 300); steps > 0 && !finished.Task.IsCompleted && !Volatile.Read(ref hasServerClosed); steps--)
        {
            var stepped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            mailbox.Post(() =>
            {
                stepped.SetResult();
                Step(damageRate);
            });
            await (steps % 16 == 0 ? Task.Delay(1) : stepped.Task);
        }

        mailbox.Post(() =>
        {
            Send(random.Next(2) == 0 ? source.Control(0, MethodId.ConnectionClose) : []);
            hasSentAll = true;
        });
        await finished.Task.WaitAsync(TimeSpan.FromSeconds(60));
    }

    private static void Require(bool condition, string expectation)
    {
        if (!condition)
        {
            throw new InvalidDataException($"Expected {expectation}.");
        }
    }

    private void Step(double damageRate)
    {
        var channel = (ushort)random.Next(1, Channels + 1);
        var bytes = !isOpen[channel] ? source.Control(channel, MethodId.ChannelOpen)
            : random.Next(60) == 0 ? source.Control(channel, MethodId.ChannelClose)
            : source.Command(channel, Interlocked.Exchange(ref openTags[channel], 0));
        (isOpen[channel], Commands) = (true, Commands + 1);
        Send(random.NextDouble() < damageRate ? source.Damage(bytes) : bytes);
    }

    private void Send(byte[] bytes) => input = [.. input, .. bytes];

    private void EndTurn()
    {
        var length = connection.Receive(input);
        FollowTuning(input.AsSpan(0, length));
        input = input[length..];
        if (hasSentAll && !connection.IsBusy)
        {
            hasSentAll = false;
            connection.OnInputEnded();
        }

        for (connection.EndTurn(); connection.Output.TryTake(out var segment); connection.EndTurn())
        {
            for (ReadOnlySpan<byte> rest = segment; !rest.IsEmpty;)
            {
                Require(AmqpFrame.TryRead(rest, maxFrameBytes - AmqpFrame.OverheadBytes, out var frame), "whole frames");
                Check(frame);
                rest = rest[frame.Length..];
            }

            connection.OnSent(segment.Count);
            AmqpWriter.Release(segment);
        }

        if (connection.IsFinished)
        {
            finished.TrySetResult();
        }
    }

    /// <summary>A damaged handshake can still be valid, and ask for another frame size.</summary>
    private void FollowTuning(ReadOnlySpan<byte> received)
    {
        try
        {
            for (; AmqpFrame.TryRead(received, maxFrameBytes, out var frame); received = received[frame.Length..])
            {
                if (frame.Method == MethodId.ConnectionTuneOk && MethodDecoder.Decode(frame.Payload) is ConnectionTuneOk tuned)
                {
                    maxFrameBytes = tuned.MaxFrameBytes == 0 ? int.MaxValue : (int)Math.Clamp(tuned.MaxFrameBytes, 4096, int.MaxValue);
                }
            }
        }
        catch (AmqpException)
        {
            // The server closes the connection.
        }
    }

    private void Check(in AmqpFrame frame)
    {
        Require(!hasServerClosed || frame.Method == MethodId.ConnectionCloseOk, "nothing after connection.close");
        var fields = new AmqpReader(frame.Payload[(frame.Method == 0 ? 0 : 4)..]);
        switch (frame.Method)
        {
            case MethodId.ConnectionClose or MethodId.ConnectionCloseOk:
                hasServerClosed = true;
                Require(fields.Rest.IsEmpty || fields.ReadUInt16() != 541, $"no internal error, got {RawText.Decode(fields.Rest)}");
                break;
            case MethodId.ChannelClose or MethodId.ChannelCloseOk:
                Send(frame.Method == MethodId.ChannelClose ? source.Control(frame.Channel, MethodId.ChannelCloseOk) : []);
                (isOpen[frame.Channel], lastTags[frame.Channel], openTags[frame.Channel]) = (false, 0, 0);
                mailbox.Post();
                break;
            case MethodId.BasicDeliver or MethodId.BasicGetOk:
                _ = frame.Method == MethodId.BasicDeliver ? fields.ReadShortString() : null;
                Require(isOpen[frame.Channel] && fields.ReadUInt64() == ++lastTags[frame.Channel], "consecutive tags on an open channel");
                (openTags[frame.Channel], Deliveries) = (lastTags[frame.Channel], Deliveries + 1);
                break;
        }
    }
}
