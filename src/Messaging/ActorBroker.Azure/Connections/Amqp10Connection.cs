using ActorBroker.Amqp.Channels;
using ActorBroker.Amqp.Connections;
using ActorBroker.Amqp.Wire;
using ActorBroker.Azure.Links;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Routing;
using ActorBroker.Azure.Wire;
using ActorBroker.Model.Options;
using ActorBroker.Queues;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using Amqp.Framing;

namespace ActorBroker.Azure.Connections;

/// <summary>The state machine of an AMQP 1.0 connection. It takes bytes and ticks, and produces bytes. It runs in its mailbox.</summary>
/// <remarks>Timeouts count ticks instead of comparing times, so that a jump of the clock closes no connection.</remarks>
internal sealed partial class Amqp10Connection : IPumpedConnection, IMessagingClient
{
    /// <summary>The size of unsent responses at which the connection stops reading, apart from one large delivery.</summary>
    private const int MaxUnsentResponseBytes = 4 << 20;

    private const int MaxUntrustedUnsentBytes = 64 * 1024;

    private readonly ClientEndpoint endpoint;
    private readonly SerialMailbox mailbox;
    private readonly AmqpOptions options;
    private readonly FrameWriter frames = new();
    private readonly ConnectionAccess access;
    private readonly ConnectionErrors errors;
    private readonly LinkHost host;
    private readonly Dictionary<ushort, LinkSession> sessions = [];
    private readonly HashSet<Task> endingSessions = [];
    private readonly NumberPool channels = new();
    private readonly long connectedMs;
    private long receivedBytes;
    private int readIdleMs;
    private int writeIdleMs;

    /// <param name="usesSasl">Whether the protocol header, which the client has sent, asks for SASL.</param>
    public Amqp10Connection(ClientEndpoint endpoint, SerialMailbox mailbox, bool usesSasl)
    {
        (this.endpoint, this.mailbox, options) = (endpoint, mailbox, endpoint.Context.Options.Amqp);
        (access, errors) = (new(endpoint, this), new(endpoint.Name, endpoint.Context.Loggers.CreateLogger(AzureTrace.Category), frames));
        host = new(endpoint.Context, mailbox, frames, access, errors) { Memory = endpoint.Memory };
        (phase, connectedMs) = (usesSasl ? Phase.Sasl : Phase.Open, NowMs);
    }

    public string Name => endpoint.Name;

    public AmqpWriter Output => frames.Output;

    public bool IsBusy { get; private set; }

    public bool WantsInput => !IsBusy && (isEnding || (!IsFull && !IsThrottled && host.UnsentBytes < MaxUnsentBytes));

    /// <remarks>The buffers of incomplete messages double as they grow.</remarks>
    public (long Storing, long Partial) InputBytes => (host.PendingBytes, (2 * host.PartialBytes) + host.Resolver.TransactionBytes);

    public bool AwaitsMemory { get; set; }

    private bool IsFull => AwaitsMemory || host.PendingBytes >= (access.IsTrusted ? options.MaxUnconfirmedBytes : MaxUntrustedUnsentBytes);

    private long MaxUnsentBytes =>
        access.IsTrusted ? MaxUnsentResponseBytes + (long)endpoint.Context.Options.Queues.MaxMessageBytes : MaxUntrustedUnsentBytes;

    private bool IsThrottled { get; set; }

    private long NowMs => endpoint.Context.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>
    /// Gets the idle-time-out that the server announces. It closes a connection after twice that, as Azure does by
    /// default.
    /// </summary>
    private long IdleTimeoutMs => 2L * options.HeartbeatMs;

    public int Receive(ReadOnlySpan<byte> bytes)
    {
        var consumed = 0;
        readIdleMs = 0;
        while (!IsBusy && !hasLostFraming && ReceiveNext(bytes[consumed..]) is > 0 and var length)
        {
            consumed += length;
        }

        receivedBytes += consumed;
        return hasLostFraming ? bytes.Length : consumed;
    }

    public void OnSent(int count)
    {
        (host.SentBytes, writeIdleMs) = (host.SentBytes + count, 0);

        // A slow client that is still reading gets the last frames.
        lingeringMs = hasOutputFailed || lingeringMs >= LingerMs ? lingeringMs : 0;
    }

    public void EndTurn()
    {
        host.EndTurn();
        endpoint.Memory.Objects.Set(((long)(channels.InUse + host.Links) * LinkHost.ObjectBytes) + host.BufferBytes);
        IsThrottled = false;
        for (var (index, nowMs) = (0, NowMs); index < access.Users.Count; index++)
        {
            var user = access.Users[index];
            user.ProduceQuota.Update(nowMs);
            user.FetchQuota.Update(nowMs);
            IsThrottled |= user.ProduceQuota.IsThrottled;
        }
    }

    public void Tick(int elapsedMs)
    {
        TickClosing(elapsedMs);
        if (isEnding)
        {
            return;
        }

        foreach (var session in sessions.Values)
        {
            session.Tick();
        }

        if (client?.IdleTimeOut > 0
            && (writeIdleMs = host.UnsentBytes > 0 ? 0 : writeIdleMs + elapsedMs) + elapsedMs >= client.IdleTimeOut / 2)
        {
            writeIdleMs = 0;
            frames.Write(0, null);
        }

        // The client's heartbeats are not seen while the server does not read.
        if (IdleTimeoutMs > 0 && (readIdleMs = WantsInput ? readIdleMs + elapsedMs : 0) > 2 * IdleTimeoutMs)
        {
            Fail(new ConditionException(Conditions.ConnectionForced, $"The connection was idle for {2 * IdleTimeoutMs} ms."));
        }
    }

    public Task<ClientSummary?> DescribeAsync()
    {
        var summary = new TaskCompletionSource<ClientSummary?>(TaskCreationOptions.RunContinuationsAsynchronously);
        mailbox.Post(() => summary.SetResult(isEnding || !access.IsTrusted ? null : Describe()));
        return summary.Task;
    }

    private ClientSummary Describe()
    {
        var remote = ClientEndpoint.Unmap(endpoint.Remote);
        var properties = from property in client?.Properties ?? []
                         let name = MapLookup.AsText(property.Key)
                         where name is not null && property.Value is string
                         select KeyValuePair.Create(name, (object?)property.Value);
        return new(
            Name, endpoint.Context.NodeId, "AMQP 1-0", access.Users[0].Caller.Principal, access.Users[0].Session.VirtualHost,
            remote.Address.ToString(), remote.Port, endpoint.IsTls, connectedMs, WantsInput
                ? "running"
                : "flow", (int)(IdleTimeoutMs / 1000),
            receivedBytes, host.SentBytes, new FieldTable([.. properties]).With("container-id", client?.ContainerId),
            [.. sessions.Values.OrderBy(static session => session.Channel).Select(static session => session.Describe())]);
    }

    /// <summary>Processes a header or a frame, and returns its length; 0 if it is incomplete.</summary>
    private int ReceiveNext(ReadOnlySpan<byte> bytes)
    {
        var length = 0;
        try
        {
            if (phase == Phase.Header)
            {
                return ReceiveHeader(bytes);
            }

            if (IncomingFrame.TryRead(bytes, options.MaxFrameBytes, out var frame))
            {
                length = frame.Length;
                ReceiveFrame(frame);
            }
        }
        catch (ConditionException error)
        {
            hasLostFraming = length == 0;
            Fail(error);
        }

        return length;
    }

    private void ReceiveFrame(in IncomingFrame frame)
    {
        if (frame.Type != (phase == Phase.Sasl ? IncomingFrame.SaslType : IncomingFrame.AmqpType))
        {
            throw new ConditionException(Conditions.FramingError, $"A frame of type {frame.Type} is not expected here.");
        }

        if (frame.Body.IsEmpty)
        {
            return;
        }

        var performative = TypeCodec.Decode(frame.Body, out var length)
            ?? throw ConditionException.Malformed("A frame has no performative.");
        switch (performative)
        {
            case Close when phase != Phase.Sasl:
                OnClientClose();
                break;
            case var _ when isEnding:
                break;
            case var _ when phase != Phase.Running:
                _ = ShakeHandsAsync(performative);
                break;
            case Begin begin:
                OnBegin(frame.Channel, begin);
                break;
            case End:
                endingSessions.RemoveWhere(static task => task.IsCompleted);
                endingSessions.Add(EndSessionAsync(Find(frame.Channel)));
                sessions.Remove(frame.Channel);
                break;
            case Detach when !sessions.ContainsKey(frame.Channel):
                // Python's SDKs detach their management links after the end of the session, which has already closed them.
                break;
            default:
                Find(frame.Channel).Receive(performative, frame.Body[length..]);
                break;
        }
    }

    private LinkSession Find(ushort channel) =>
        sessions.GetValueOrDefault(channel) ?? throw new ConditionException(Conditions.IllegalState, $"Channel {channel} has no session.");

    private void OnBegin(ushort channel, Begin begin)
    {
        if (channel > options.MaxChannels || sessions.ContainsKey(channel) || begin.HasField(0))
        {
            throw channel > options.MaxChannels
                ? new ConditionException(Conditions.FramingError, $"Channel {channel} exceeds the channel-max of {options.MaxChannels}.")
                : new(Conditions.IllegalState, $"Channel {channel} already has a session, or responds to one that was not begun.");
        }

        host.Reserve(LinkHost.ObjectBytes);

        // The sessions that are ending still have their numbers.
        var max = access.IsTrusted ? Math.Min(2 * options.MaxChannels, client!.ChannelMax) + 1 : LinkHost.MaxUntrusted;
        var session = sessions[channel] = channels.InUse < max
            ? new(host, (ushort)channels.Take(), begin)
            : throw ConditionException.OverLimit($"The connection can have at most {max} sessions.");
        session.Start(channel);
    }

    private async Task EndSessionAsync(LinkSession session)
    {
        await session.EndAsync();
        session.SendEnd(null);
        channels.Return(session.Channel);
    }
}
