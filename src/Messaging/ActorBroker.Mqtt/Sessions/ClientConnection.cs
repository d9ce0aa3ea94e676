using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Wire;
using ActorBroker.Services.Runtime.Listeners;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>The state machine of one network connection. An error closes it, and affects no other.</summary>
/// <remarks>Events only change state. <see cref="EndTurn"/> then sends, stores and closes, so that the effects are batched.</remarks>
internal sealed class ClientConnection
{
    public const int TickMs = 500;

    public const int ConnectTimeoutMs = 10_000;
    private const int LargeOutputBytes = 2048;

    /// <summary>How long an eviction waits for the packets that have arrived, which may include DISCONNECT.</summary>
    private const int EvictionMs = 1000;

    private readonly IClientPort port;
    private string clientId = "";
    private uint expirySeconds;
    private long heardMs;
    private bool hasConnect;
    private bool isAccepted;
    private bool isBusy;
    private bool isPaused;
    private bool isAwake;
    private bool isPortClosed;
    private bool isDiscarded;
    private Closure? closure;
    private (EvictConnection Message, long DeadlineMs)? eviction;
    private List<AssignMessages>? earlyAssignments;

    public ClientConnection(SessionShare services, IClientPort port)
    {
        (Services, this.port, Writer, Number, heardMs) =
            (services, port, new(port), services.Context.NewToken(), services.Context.UptimeMs);
        Wake = () =>
        {
            if (!isAwake)
            {
                isAwake = true;
                services.Wake(this);
            }
        };
        services.Connections[Number] = this;
    }

    public SessionShare Services { get; }

    public long Number { get; }

    public PacketWriter Writer { get; }

    /// <summary>Gets the action that queues the connection for the end of the turn.</summary>
    public Action Wake { get; }

    public ClientSession? Session { get; private set; }

    public int KeepAliveSeconds { get; private set; }

    /// <inheritdoc cref="ConnectPacket.IsBridge"/>
    public bool IsBridge { get; private set; }

    public string Transport => port.Transport;

    public ConnectionMemory Memory => port.Memory;

    public int UnsentBytes => port.UnsentBytes;

    public bool IsOpen => closure is null;

    /// <summary>Gets whether the state in memory may be wrong after an exception, so that none of it may be stored.</summary>
    public bool IsAborted { get; private set; }

    /// <summary>Gets whether the client may still read acknowledgements, as when it has closed only its sending side.</summary>
    public bool MayAcknowledge => !isPortClosed && closure is null or { Code: null };

    /// <summary>Gets whether the transport must not offer input until it is resumed.</summary>
    public bool IsPaused => isPaused || !IsOpen;

    private EngineContext Context => Services.Context;

    private bool IsBlocked => isBusy || Session?.Inbox.IsBlocked == true;

    /// <summary>A client that sends without reading must not fill the memory with responses.</summary>
    private bool IsCongested => port.UnsentBytes > Writer.LargestBytes + (256 << 10);

    /// <summary>Handles the complete packets at the start of the input, and returns their length.</summary>
    public int Receive(ReadOnlySpan<byte> input)
    {
        // A large packet on a slow link can take longer than the keep-alive interval.
        var consumed = 0;
        heardMs = hasConnect && !isPaused ? Context.UptimeMs : heardMs;
        Wake();
        try
        {
            while (IsOpen && !(isPaused = IsBlocked || IsCongested) && TryHandle(input[consumed..], out var length))
            {
                (consumed, heardMs) = (consumed + length, Context.UptimeMs);
            }
        }
        catch (Exception error)
        {
            Fail(error);
        }

        return consumed;
    }

    /// <summary>Reports that the client has closed the connection, or that it is broken.</summary>
    public void OnInputEnded() => Close(new Closure(null, "", PublishesWill: true, null));

    /// <summary>Closes the connection abnormally, and tells a client of version 5 why.</summary>
    public void Close(ReasonCode code, string reason) => Close(new Closure(code, reason, PublishesWill: true, null));

    public void OnCoordinator(NodeMessage message)
    {
        if (message is EvictConnection evict)
        {
            eviction ??= (evict, Context.UptimeMs + EvictionMs);
            Wake();
        }
        else if (message is AssignMessages assign && Session is { } session)
        {
            session.Outbox.Assign(assign.Assignments);
        }
        else if (message is AssignMessages early)
        {
            (earlyAssignments ??= []).Add(early);
        }
    }

    public void Tick()
    {
        if (port.AwaitsMemory)
        {
            port.Resume();
        }

        var silentMs = Context.UptimeMs - (heardMs = IsBlocked || port.AwaitsMemory ? Context.UptimeMs : heardMs);
        if (!hasConnect && silentMs > ConnectTimeoutMs)
        {
            OnInputEnded();
        }
        else if (isAccepted && KeepAliveSeconds > 0 && silentMs > (KeepAliveSeconds * 1500) + EngineContext.TickMs)
        {
            Close(ReasonCode.KeepAliveTimeout, $"no packet has arrived in 1.5 times the keep-alive interval of {KeepAliveSeconds} s");
        }

        if (IsOpen)
        {
            Session?.Subscriptions.Tick();
        }

        Session?.Journal.Advance(includesLazy: true);
        if (eviction is not null || isPaused || Memory.Output.IsWaiting)
        {
            Wake();
        }
    }

    /// <summary>Sends output that would gain little from waiting for the end of the turn.</summary>
    public void FlushIfLarge()
    {
        if (IsOpen && port.UnsentBytes >= LargeOutputBytes)
        {
            port.Flush(awaitsRoom: false);
        }
    }

    /// <summary>Observes the session's background work.</summary>
    public void Run(Task work) => Context.Run(work, Abort);

    /// <summary>Runs a step whose exception ends only this connection.</summary>
    public void Guard(Action<ClientConnection> step)
    {
        try
        {
            step(this);
        }
        catch (Exception error)
        {
            Abort(error);
        }
    }

    /// <summary>Ends the connection as the loss of its node would. The client resumes from what is stored.</summary>
    /// <param name="error">Null if the cause has been logged.</param>
    public void Abort(Exception? error = null)
    {
        if (error is not null)
        {
            MqttTrace.ConnectionFailed(Context.Logger, MqttTrace.Quote(clientId), error);
        }

        IsAborted = true;
        Close(ReasonCode.UnspecifiedError, "the server has failed; its log has the details");
    }

    public void EndTurn()
    {
        if (!IsAborted)
        {
            Guard(static self => self.Advance());
        }

        if (IsAborted && !isDiscarded)
        {
            isDiscarded = true;
            var end = new ConnectionEnd(isAccepted && closure!.PublishesWill, closure!.ExpirySeconds ?? expirySeconds);
            Session?.Inbox.Abandon();
            Services.Connections.Remove(Number);
            Services.Engine.Release(Number, clientId, end);
            Guard(self => self.Session?.End(end));
            Guard(static self => self.ClosePort());
        }
    }

    private void Advance()
    {
        try
        {
            Session?.Inbox.Advance();
            if (eviction is var (evict, deadlineMs) && ((!isBusy && !isPaused) || deadlineMs <= Context.UptimeMs))
            {
                Close((ReasonCode)evict.Code, evict.Reason);
            }

            if (IsOpen)
            {
                Session?.Deliver();
            }
        }
        catch (Exception error)
        {
            Fail(error);
        }

        if (closure is { } closed)
        {
            Finish(closed);
        }
        else if (isPaused && !IsBlocked && !IsCongested)
        {
            // The flag stays set until the input has been offered again.
            port.Resume();
        }

        Session?.Window.CountMemory();
        Session?.Journal.Advance(includesLazy: false);
        var (packets, bytes) = Writer.TakeWritten();
        Context.Counters.PacketsSent += packets;
        Context.Counters.BytesSent += bytes;
        isAwake = false;
        if (!isPortClosed)
        {
            port.Flush(awaitsRoom: Session?.Window.AwaitsRoom == true || IsCongested);
        }
    }

    private void Close(Closure cause)
    {
        // An error ends the wait for acknowledgements, but keeps what the client's DISCONNECT has said.
        closure = closure is { Code: null } earlier ? earlier with { Code = cause.Code, Reason = cause.Reason } : closure ?? cause;
        if (Session is not null)
        {
            Session.Outbox.IsHeld = true;
        }

        Wake();
    }

    private void Fail(Exception error)
    {
        if (error is MqttException { Code: var code })
        {
            Context.Counters.ProtocolErrors += code is ReasonCode.MalformedPacket or ReasonCode.ProtocolError or ReasonCode.PacketTooLarge
                or ReasonCode.TopicNameInvalid or ReasonCode.TopicAliasInvalid or ReasonCode.ReceiveMaximumExceeded ? 1 : 0;
            Close(code, error.Message);
        }
        else
        {
            Abort(error);
        }
    }

    private void Finish(Closure closed)
    {
        var isIdle = Session?.Inbox.IsIdle != false;
        if (isIdle || closed.Code is not null)
        {
            ClosePort();
        }

        if (isIdle)
        {
            Services.Connections.Remove(Number);
            Session?.End(new(closed.PublishesWill, closed.ExpirySeconds ?? Session.Terms.ExpirySeconds));
        }
    }

    private void ClosePort()
    {
        if (isPortClosed)
        {
            return;
        }

        isPortClosed = true;
        try
        {
            if (closure is { Code: { } code })
            {
                Report(code, closure.Reason);
            }
        }
        finally
        {
            port.Close();
        }
    }

    private void Report(ReasonCode code, string reason)
    {
        if (isAccepted)
        {
            Writer.Disconnect(code, reason);
        }
        else if (hasConnect)
        {
            Context.Counters.Refused++;
            Writer.Refuse(code, reason);
        }

        if (code != ReasonCode.ServerShuttingDown)
        {
            MqttTrace.ConnectionClosed(Context.Logger, MqttTrace.Quote(clientId), port.Address, reason);
        }
    }

    private bool TryHandle(ReadOnlySpan<byte> input, out int length)
    {
        length = 0;
        if (!hasConnect && input is [var first, ..] && first >> 4 != (int)PacketType.Connect)
        {
            throw MqttException.Violation("the first packet is not CONNECT; check the port, and whether it expects TLS or WebSocket");
        }

        if (!FixedHeader.TryRead(input, Writer.IsVersion5, out var header, isVersion3: Session?.Terms.Version == 3))
        {
            return false;
        }

        var body = input[header.HeaderBytes..];
        var isTooLarge = header.PacketBytes > Context.Options.MaxPacketBytes;
        if (body.Length < (!isTooLarge ? header.BodyBytes : hasConnect ? 0 : PacketDecoder.ProtocolBytes))
        {
            return false;
        }

        var isFirst = !hasConnect;
        (hasConnect, Writer.IsVersion5) = (true, isFirst ? PacketDecoder.IsVersion5(body) : Writer.IsVersion5);
        if (isTooLarge)
        {
            throw new MqttException(ReasonCode.PacketTooLarge, $"a packet of {header.PacketBytes} bytes exceeds mqtt.max-packet-size");
        }

        length = header.PacketBytes;
        Context.Counters.PacketsReceived++;
        Context.Counters.BytesReceived += length;
        if (isFirst)
        {
            RunBusy(ConnectAsync(PacketDecoder.ReadConnect(body[..header.BodyBytes])));
        }
        else
        {
            Handle(Session!, header, body[..header.BodyBytes]);
        }

        return true;
    }

    private void Handle(ClientSession session, FixedHeader header, ReadOnlySpan<byte> body)
    {
        switch (header.Type)
        {
            case PacketType.Publish:
                session.Inbox.Publish(PacketDecoder.ReadPublish(body, header.Flags, Writer.IsVersion5));
                break;
            case PacketType.PubAck or PacketType.PubRec or PacketType.PubComp:
                var (id, isFailure) = PacketDecoder.ReadAcknowledgement(body, header.Type, Writer.IsVersion5);
                session.Window.Acknowledge(header.Type, id, isFailure);
                break;
            case PacketType.PubRel:
                session.Inbox.Release(PacketDecoder.ReadAcknowledgement(body, header.Type, Writer.IsVersion5).PacketId);
                break;
            case PacketType.Subscribe:
                RunBusy(session.Subscriptions.SubscribeAsync(PacketDecoder.ReadFilters(body, header.Type, Writer.IsVersion5)));
                break;
            case PacketType.Unsubscribe:
                RunBusy(session.Subscriptions.UnsubscribeAsync(PacketDecoder.ReadFilters(body, header.Type, Writer.IsVersion5)));
                break;
            case PacketType.PingReq:
                new PacketReader(body).ExpectEnd();
                Writer.Pong();
                break;
            case PacketType.Disconnect:
                var (publishesWill, expiry) = PacketDecoder.ReadDisconnect(body, Writer.IsVersion5);
                Close(expiry > 0 && !session.IsPersistent
                    ? throw MqttException.Violation("DISCONNECT cannot extend a Session Expiry Interval of 0")
                    : new Closure(null, "", publishesWill, expiry));
                break;
            default:
                throw MqttException.Violation($"a client must not send {header.Type} here");
        }
    }

    /// <summary>Leaves the following packets waiting until the work is done.</summary>
    private void RunBusy(Task work)
    {
        isBusy = true;
        Run(FinishAsync());

        async Task FinishAsync()
        {
            try
            {
                await work;
            }
            catch (Exception error) when (error is not OperationCanceledException)
            {
                Fail(error);
            }

            (isBusy, heardMs) = (false, Context.UptimeMs);
            Wake();
        }
    }

    private async Task ConnectAsync(ConnectPacket packet)
    {
        var (terms, arrivedMs) = (new ConnectTerms(packet, Writer.IsVersion5, Context.Options, $"auto-{Number:x}"), Context.UptimeMs);
        clientId = terms.ClientId;
        IsBridge = packet.IsBridge;
        Writer.Adopt(packet.Properties, Context.Options.MaxTopicAliases);
        terms.Check();
        var identity = await port.AuthenticateAsync(terms.ClientId, packet.UserName, packet.Password);
        var access = new SessionAccess(Services, identity, terms.ClientId);
        var sessionTerms = terms.ToSession(Services, access, port.Address);
        while (IsOpen && !Services.HasTopics)
        {
            await (Context.UptimeMs - arrivedMs < Context.Options.RequestTimeoutMs
                ? Context.DelayAsync(EngineContext.TickMs)
                : throw new MqttException(ReasonCode.ServerUnavailable, "the topics for MQTT are unavailable; run 'actorbroker doctor'"));
        }

        expirySeconds = sessionTerms.ExpirySeconds;
        var claim = new ClaimSession(Number, terms.ClientId, packet.IsClean, sessionTerms, Context.UptimeMs - arrivedMs);
        switch (IsOpen ? await Services.Engine.CallAsync(claim) : null)
        {
            case ClaimRefused refused:
                throw new MqttException((ReasonCode)refused.Code, refused.Reason);
            case SessionClaimed claimed:
                KeepAliveSeconds = terms.KeepAliveSeconds;
                Accept(new(this, access, claim), claimed, terms.Announced);
                break;
        }
    }

    private void Accept(ClientSession session, SessionClaimed claimed, ServerTerms announced)
    {
        try
        {
            if (IsOpen)
            {
                if (claimed.IsResumed)
                {
                    session.Restore(claimed);
                }

                // MQTT 3.1 has no flag for a present session.
                Writer.Accept(claimed.IsResumed && session.Terms.Version > 3, announced);
                (Session, isAccepted) = (session, true);
                Context.Counters.Accepted++;
                earlyAssignments?.ForEach(OnCoordinator);
                earlyAssignments = null;
            }
        }
        finally
        {
            if (!isAccepted)
            {
                // The stored session stays as it was.
                session.Subscriptions.Detach();
                Services.Engine.Release(Number, clientId, new(PublishesWill: false, expirySeconds));
            }
        }
    }

    /// <param name="Code">Null if the client has ended the connection.</param>
    /// <param name="ExpirySeconds">Null if the client has not changed it.</param>
    private sealed record Closure(ReasonCode? Code, string Reason, bool PublishesWill, uint? ExpirySeconds);
}
