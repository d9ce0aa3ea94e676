using ActorBroker.Amqp.Channels;
using ActorBroker.Amqp.Wire;
using ActorBroker.Model.Options;
using ActorBroker.Queues;
using ActorBroker.Queues.Peers;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Amqp.Connections;

/// <summary>The state machine of a connection. It takes bytes and ticks, and produces bytes. It runs in its mailbox.</summary>
/// <remarks>Timeouts count ticks instead of comparing times, so that a jump of the clock closes no connection.</remarks>
internal sealed partial class AmqpConnection(ClientEndpoint endpoint, SerialMailbox mailbox, ILogger logger)
    : IPumpedConnection, IChannelOwner, IMessagingClient
{
    /// <summary>The size of unsent responses at which the connection stops reading. Deliveries have their own limits.</summary>
    private const int MaxUnsentResponseBytes = 4 << 20;

    /// <summary>How long the limit of unconfirmed messages must be reached before the client is notified.</summary>
    private const int BlockedAfterMs = 1000;

    /// <summary>The memory of an idle channel or consumer.</summary>
    private const int ObjectBytes = 3 << 10;

    private readonly AmqpOptions options = endpoint.Context.Options.Amqp;
    private readonly Dictionary<ushort, AmqpChannel> channels = [];
    private readonly long connectedMs = endpoint.Context.Time.GetUtcNow().ToUnixTimeMilliseconds();
    private ChannelServices? services;
    private AmqpChannel? lastChannel;
    private TaskCompletionSource? outputDrained;
    private long receivedBytes;
    private long sentBytes;
    private int readIdleMs;
    private int writeIdleMs;
    private int fullMs;

    public string Name => endpoint.Name;

    public SerialMailbox Mailbox => mailbox;

    public AmqpWriter Output { get; } = new();

    public ILogger Logger => logger;

    /// <summary>Gets whether a connection method is in progress, so that <see cref="Receive"/> consumes nothing.</summary>
    public bool IsBusy { get; private set; }

    /// <summary>Gets whether more should be read from the client.</summary>
    public bool WantsInput => !IsBusy && (isEnding || (!IsFull && !IsOutputFull && services?.ProduceQuota.IsThrottled != true));

    public bool HasUnsentOutput => sentBytes < Output.Position;

    public (long Storing, long Partial) InputBytes => services is null ? default : (services.PendingBytes, services.BufferedBytes);

    public bool AwaitsMemory { get; set; }

    private bool IsFull => AwaitsMemory || services?.PendingBytes >= options.MaxUnconfirmedBytes;

    private long UnsentResponseBytes => Output.Position - sentBytes - (services?.UnsentDeliveryBytes ?? 0);

    private bool IsOutputFull => !Output.IsMuted && (UnsentResponseBytes >= MaxUnsentResponseBytes
        || (UnsentResponseBytes > maxFrameBytes && endpoint.Memory.Output.Holder.Room < 0));

    private bool IsBlocked => fullMs > BlockedAfterMs;

    /// <summary>Processes the complete frames, and returns their length. The caller passes the rest again.</summary>
    public int Receive(ReadOnlySpan<byte> bytes)
    {
        var consumed = 0;
        readIdleMs = 0;
        while (!IsBusy && !hasLostFraming && TryReadFrame(bytes[consumed..], out var frame))
        {
            consumed += frame.Length;
            try
            {
                ReceiveFrame(frame);
            }
            catch (AmqpException error)
            {
                error.Method = error.Method == 0 ? frame.Method : error.Method;
                Fail(error);
            }
        }

        receivedBytes += consumed;
        return hasLostFraming ? bytes.Length : consumed;
    }

    /// <summary>Reports that output has been written to the transport.</summary>
    public void OnSent(int count)
    {
        (sentBytes, writeIdleMs) = (sentBytes + count, 0);
        services?.OnSent(sentBytes);

        // A slow client that is still reading gets the last frames.
        lingeringMs = hasOutputFailed || lingeringMs >= LingerMs ? lingeringMs : 0;
    }

    /// <summary>Publishes, settles and confirms in batches what the turn has brought.</summary>
    public void EndTurn()
    {
        services?.EndTurn();
        endpoint.Memory.Objects.Set((long)(channels.Count + (services?.ConsumerCount ?? 0)) * ObjectBytes);
        endpoint.Memory.Output.Set(UnsentResponseBytes > maxFrameBytes ? UnsentResponseBytes : 0);
        if (fullMs > 0 && !IsFull)
        {
            if (IsBlocked && HasCapability("connection.blocked"))
            {
                Output.Method(0, MethodId.ConnectionUnblocked).End();
            }

            fullMs = 0;
        }

        if (outputDrained is not null && !IsOutputFull)
        {
            outputDrained.SetResult();
            outputDrained = null;
        }
    }

    public void Tick(int elapsedMs)
    {
        if (services is not null && channels.Count > 0)
        {
            var nowMs = services.NowMs;
            foreach (var channel in channels.Values)
            {
                channel.Tick(elapsedMs, nowMs);
            }
        }

        TickClosing(elapsedMs);
        if (!isEnding)
        {
            TickHandshake(elapsedMs);
            TickBlocked(elapsedMs);
        }

        TickHeartbeat(elapsedMs);
    }

    public Task WaitForOutputAsync() =>
        IsOutputFull ? (outputDrained ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task : Task.CompletedTask;

    public void ReserveObject()
    {
        if (!endpoint.Memory.Objects.TryAdd(ObjectBytes))
        {
            throw new AmqpException(ReplyCode.ResourceError, endpoint.Memory.Objects.Holder.Deny());
        }
    }

    public void Remove(AmqpChannel channel)
    {
        channels.Remove(channel.Number);
        lastChannel = null;
    }

    public Task<ClientSummary?> DescribeAsync()
    {
        var summary = new TaskCompletionSource<ClientSummary?>(TaskCreationOptions.RunContinuationsAsynchronously);
        mailbox.Post(() => summary.SetResult(services is null || isEnding ? null : Describe(services)));
        return summary.Task;
    }

    private ClientSummary Describe(ChannelServices open)
    {
        var remote = ClientEndpoint.Unmap(endpoint.Remote);
        return new(
            Name, endpoint.Context.NodeId, "AMQP 0-9-1", caller!.Principal, open.Session.VirtualHost, remote.Address.ToString(),
            remote.Port, endpoint.IsTls, connectedMs, IsBlocked ? "blocked" : WantsInput ? "running" : "flow", heartbeatMs / 1000,
            receivedBytes, sentBytes, clientProperties,
            [.. channels.Values.OrderBy(static channel => channel.Number).Select(static channel => channel.Describe())]);
    }

    private bool TryReadFrame(ReadOnlySpan<byte> bytes, out AmqpFrame frame)
    {
        try
        {
            return AmqpFrame.TryRead(bytes, maxFrameBytes, out frame);
        }
        catch (AmqpException error)
        {
            hasLostFraming = true;
            Fail(error);
            frame = default;
            return false;
        }
    }

    private void ReceiveFrame(in AmqpFrame frame)
    {
        if (isEnding)
        {
            ReceiveWhileEnding(frame.Channel == 0 ? frame.Method : 0);
        }
        else if (frame.Type == AmqpFrameType.Heartbeat)
        {
            if (frame.Channel != 0)
            {
                throw new AmqpException(ReplyCode.UnexpectedFrame, $"a heartbeat cannot be sent on channel {frame.Channel}");
            }
        }
        else if (frame.Channel == 0)
        {
            Execute(frame.Type == AmqpFrameType.Method
                ? MethodDecoder.Decode(frame.Payload)
                : throw new AmqpException(ReplyCode.UnexpectedFrame, "content cannot be sent on channel 0"));
        }
        else if (frame.Method == MethodId.ChannelOpen)
        {
            MethodDecoder.Decode(frame.Payload);
            OpenChannel(frame.Channel);
        }
        else if (lastChannel?.Number == frame.Channel || channels.TryGetValue(frame.Channel, out lastChannel))
        {
            lastChannel.Receive(frame);
        }
        else if (frame.Method != MethodId.ChannelCloseOk)
        {
            throw new AmqpException(ReplyCode.ChannelError, "expected 'channel.open'");
        }
    }

    private void OpenChannel(ushort number)
    {
        if (services is null)
        {
            throw new AmqpException(ReplyCode.CommandInvalid, "a channel cannot be opened before connection.open");
        }

        if (number > maxChannels)
        {
            throw new AmqpException(ReplyCode.NotAllowed, $"channel number {number} exceeds the negotiated channel_max ({maxChannels})");
        }

        if (channels.GetValueOrDefault(number) is { CanReopen: false })
        {
            throw new AmqpException(ReplyCode.ChannelError, "second 'channel.open' seen");
        }

        ReserveObject();
        lastChannel = channels[number] = new(services, number);
        Output.Method(number, MethodId.ChannelOpenOk).LongString("").End();
    }

    private void TickBlocked(int elapsedMs)
    {
        if (!IsFull || IsBlocked)
        {
            return;
        }

        fullMs += elapsedMs;
        if (IsBlocked)
        {
            AmqpTrace.Blocked(logger, Name);
            if (HasCapability("connection.blocked"))
            {
                var reason = AwaitsMemory
                    ? endpoint.Memory.Input.Holder.Deny()
                    : "unconfirmed messages have reached amqp.max-unconfirmed-size";
                Output.Method(0, MethodId.ConnectionBlocked).ShortString(reason).End();
            }
        }
    }

    private void TickHeartbeat(int elapsedMs)
    {
        if (heartbeatMs == 0)
        {
            return;
        }

        if ((writeIdleMs = HasUnsentOutput ? 0 : writeIdleMs + elapsedMs) >= heartbeatMs / 2)
        {
            writeIdleMs = 0;
            Output.Begin(AmqpFrameType.Heartbeat, 0).End();
        }

        // The client's heartbeats are not seen while the server does not read.
        if ((readIdleMs = WantsInput && !isEnding ? readIdleMs + elapsedMs : 0) > 2 * heartbeatMs)
        {
            Abandon($"missed heartbeats from the client, with a timeout of {heartbeatMs / 1000} s");
        }
    }
}
