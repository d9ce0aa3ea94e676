using System.Net.Sockets;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Security;
using ActorBroker.Network;
using ActorBroker.Network.Tls;
using ActorBroker.Platform;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Auditing;
using ActorBroker.Server.Quotas;

namespace ActorBroker.Server.Network;

/// <summary>One client: a loop that receives requests and starts them in order.</summary>
internal sealed class KafkaConnection
{
    /// <summary>A client that always has more to say gives way to others after so many receives.</summary>
    private const int ReceivesInARow = 64;

    /// <summary>Records of a request so small are written by the thread that received it: that costs it less than waking another one. More would keep it from the next request.</summary>
    private const int MaxBytesWrittenHere = 64 * 1024;

    private readonly ConnectionServices services;
    private readonly IByteTransport transport;
    private readonly RequestReceiver receiver;
    private readonly RequestPipeline pipeline;
    private readonly ListenerTls? tls;

    /// <summary>What the last request's client is allowed.</summary>
    private volatile ClientQuotas? quotas;

    /// <summary>Why nothing more is started and the connection ends when everything is answered; null while it goes on.</summary>
    private volatile string? ending;
    private int closed;
    private readonly long began;

    /// <summary>Since when the node waits for the client's login; null when it does not.</summary>
    private long? awaitedSince;
    private long lastActivity;
    private long receivedAt;

    /// <param name="tls">What lets the client in before it is served; null where connections are not encrypted.</param>
    public KafkaConnection(ConnectionServices services, IByteTransport transport, ConnectionInfo info, ListenerTls? tls = null)
    {
        this.services = services;
        this.transport = transport;
        this.tls = tls;
        Info = info;
        receiver = new RequestReceiver(services, transport, info);
        pipeline = new RequestPipeline(this, transport, services.MaxInFlight);
        began = lastActivity = services.Time.GetTimestamp();
    }

    public ConnectionInfo Info { get; }

    public HandlerTable Handlers => services.Handlers;

    /// <summary>Null when nobody is restricted.</summary>
    public IAuthorizer? Authorizer { get => field ?? services.Authorizer; private set; }

    /// <summary>Null when nobody wants to know.</summary>
    public Auditor? Auditor => services.Auditor;

    public ClientFailures Failures => services.Failures;

    /// <summary>Whether somebody wants to know how long requests take.</summary>
    public bool IsTimed => services.Metrics.Requests is not null;

    /// <summary>Requests that are not answered on the wire yet.</summary>
    public int InFlight => pipeline.Count;

    /// <summary>Serves the client until either side ends it; never throws.</summary>
    public async Task RunAsync()
    {
        NetworkTrace.Connected(services.Logger, Info);
        var reason = "the client closed the connection";
        try
        {
            using var lease = Info.Lease;
            var isAdmitted = Report(lease?.Admit(Info.Remote.Address, isKafka: true)) is null
                && (tls is null || await AdmitAsync(tls).ConfigureAwait(false));
            if (isAdmitted && Info is { Sasl: null, IsOfService: false })
            {
                isAdmitted = CountFor(Info.Principal) is null;
            }

            if (isAdmitted)
            {
                await ReceiveAsync().ConfigureAwait(false);
            }

            // A client that only ended its own direction still gets its answers.
            await pipeline.WaitUntilEmptyAsync().ConfigureAwait(false);
        }
        catch (FrameException exception)
        {
            services.Metrics.Malformed();
            NetworkTrace.BadFrame(services.Logger, Info, exception.Message);
            Failures.OnConnectionFailed(ClientFailureKind.Protocol, Info, exception.Message);
            reason = "malformed frame";
        }
        catch (Exception exception) when (exception is SocketException or IOException or ObjectDisposedException)
        {
            reason = exception.Message;
        }
        catch (Exception exception)
        {
            NetworkTrace.ConnectionFailed(services.Logger, exception, Info);
            reason = "internal error";
        }

        Close(ending ?? reason);
        receiver.Release();
        transport.Dispose();
    }

    /// <summary>Starts no further request, and ends the connection when those in progress are answered.</summary>
    public void Drain()
    {
        ending ??= "the node is stopping";
        if (pipeline.Count == 0)
        {
            OnAllAnswered();
        }
    }

    /// <summary>Ends the connection now; requests in progress go on, their responses go nowhere.</summary>
    public void Close(string reason)
    {
        if (Interlocked.Exchange(ref closed, 1) != 0)
        {
            return;
        }

        NetworkTrace.Closed(services.Logger, Info, reason);
        Info.MarkClosed();
        pipeline.Break();
        transport.Abort();
        receiver.End();
    }

    /// <summary>Closes the connection when the client did nothing for that long: waiting for an answer of ours is not idle, not taking an answer is.</summary>
    public void CloseIfIdle(TimeSpan limit)
    {
        var idle = services.Time.GetElapsedTime(Interlocked.Read(ref lastActivity));
        if (idle > limit && !Info.IsClosed && !pipeline.WaitsForHandler)
        {
            NetworkTrace.Idle(services.Logger, Info, idle.TotalSeconds);
            Close("it was idle");
        }
    }

    /// <summary>Closes the connection when the client takes too long to log in. One that logs in again may have earlier requests, whose answers it has to wait for.</summary>
    public void CloseIfNotLoggedIn()
    {
        var isAwaited = Info is { Sasl: { LoginTimeoutMs: > 0, IsOpen: false }, IsClosed: false } && !pipeline.WaitsForHandler;
        awaitedSince = !isAwaited ? null : awaitedSince ?? (Info.Authentication is null ? began : services.Time.GetTimestamp());
        if (awaitedSince is { } since && services.Time.GetElapsedTime(since) is var elapsed && elapsed.TotalMilliseconds > Info.Sasl!.LoginTimeoutMs)
        {
            NetworkTrace.LoginTimedOut(services.Logger, Info, elapsed.TotalSeconds);
            Close("it did not authenticate");
        }
    }

    public void CloseExpired()
    {
        services.Metrics.SessionExpired();
        NetworkTrace.SessionExpired(services.Logger, Info, Info.Principal);
        Close(Info.Sasl!.IsDeleted ? "its user was deleted" : "its session expired");
    }

    /// <summary>Others wait for memory: ends the connection when it keeps some for a request that its client does not get on with.</summary>
    /// <param name="look">Counts the calls; after a pause a client has its whole time again.</param>
    public void CloseIfStalled(long look)
    {
        if (receiver.IsStalled(look) && !Info.IsClosed)
        {
            NetworkTrace.Stalled(services.Logger, Info);
            Close("it stalled in the middle of a request");
        }
    }

    /// <summary>A request has its answer, or will have none.</summary>
    public void OnRequestCompleted(RequestContext context)
    {
        if (context.ThrottleTimeMs > 0)
        {
            // Before the answer leaves: what the client sends after it has to wait.
            services.Metrics.Throttled(context);
            receiver.Mute(context.ThrottleTimeMs);
        }

        pipeline.Complete(context);
    }

    /// <summary>A request that cannot be answered ends the connection, with the reason in the log.</summary>
    public void OnRequestFailed(RequestContext context, Exception exception)
    {
        if (exception is ProtocolException malformed)
        {
            services.Metrics.Malformed();
            NetworkTrace.BadRequest(services.Logger, Info, context.ApiKey, context.ApiVersion, context.CorrelationId, context.ClientId, malformed.Message);
        }
        else
        {
            NetworkTrace.RequestFailed(services.Logger, exception, Info, context.ApiKey, context.ApiVersion, context.CorrelationId, context.ClientId);
        }

        Close("a request failed");
    }

    /// <summary>A request without an answer could not be served: the client hears of it by the end of the connection.</summary>
    public void OnRequestRefused(RequestContext context, string reason)
    {
        NetworkTrace.RequestRefused(services.Logger, Info, context.ApiKey, context.ApiVersion, context.CorrelationId, context.ClientId, reason);
        Close("a request that expects no response failed");
    }

    /// <summary>Counts the connection for its user until it is closed. Returns why that exceeds max_connections, or null.</summary>
    public string? CountFor(Principal principal)
    {
        // Anonymous clients are told apart only by their addresses.
        if (principal != Principal.Anonymous && Report(Info.Lease?.Assign(principal.ToString())) is { } shortage)
        {
            return shortage;
        }

        var limit = services.Quotas.LimitOf(Metadata.QuotaKey.MaxConnections, principal.ToString());
        if (services.Quotas.Usage.Connect(principal.Name, limit) is { } rejection)
        {
            services.Metrics.Refused();
            NetworkTrace.Refused(services.Logger, Info.Listener.Name, Info.Remote.Address, (int)limit!, $"max_connections of {principal}");
            Failures.OnLimit(Info.Listener.Name, Info.Remote.Address, (int)limit!, $"max_connections of {principal}");
            return rejection;
        }

        Info.WhenClosed(() => services.Quotas.Usage.Disconnect(principal.Name));
        return null;
    }

    private string? Report(string? shortage)
    {
        if (shortage is not null)
        {
            services.Metrics.Refused();
            NetworkTrace.OverBudget(services.Logger, Info.Listener.Name, Info.Remote.Address, shortage);
            Failures.OnConnectionFailed(ClientFailureKind.Limit, Info, shortage);
        }

        return shortage;
    }

    /// <inheritdoc cref="RequestContext.LogIn"/>
    public void OnLoggedIn(Principal principal, Authentication authentication)
    {
        Authorizer = authentication.KeyRights is { } rights and not KeyRights.Manage
            ? new KeyAuthorizer(rights, Info.Sasl!.Services, services.Authorizer)
            : null;
        Info.Authenticate(principal, authentication);
        services.Metrics.LoggedIn();
        NetworkTrace.LoggedIn(services.Logger, Info, principal, authentication.Method);
    }

    /// <inheritdoc cref="RequestContext.EndLogin"/>
    public async Task EndLoginAsync(RequestContext context, IApiResponse? response, string reason)
    {
        ending = "authentication failed";
        services.Metrics.LoginFailed();
        NetworkTrace.LoginFailed(services.Logger, Info, reason);
        Failures.OnConnectionFailed(ClientFailureKind.Authentication, Info, reason);
        await Task.Delay(TimeSpan.FromMilliseconds(Info.Sasl!.FailureDelayMs), services.Time, Info.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (response is null)
        {
            context.CompleteWithoutResponse();
        }
        else
        {
            context.Complete(response);
        }
    }

    /// <inheritdoc cref="RequestPipeline.Hold"/>
    public void HoldNext(RequestContext context) => pipeline.Hold(context);

    /// <inheritdoc cref="RequestPipeline.LetNextStart"/>
    public void LetNextStart(RequestContext context) => pipeline.LetNextStart(context);

    public void OnSent(long bytes)
    {
        services.Metrics.Sent(bytes);
        Touch();
    }

    public void OnSendFailed(Exception exception)
    {
        if (exception is not (SocketException or IOException or ObjectDisposedException))
        {
            NetworkTrace.ConnectionFailed(services.Logger, exception, Info);
        }

        Close(exception.Message);
    }

    public void OnAllAnswered()
    {
        if (ending is { } reason)
        {
            Close(reason);
        }
    }

    /// <summary>Whether the client got in.</summary>
    private async Task<bool> AdmitAsync(ListenerTls tls)
    {
        try
        {
            var principal = await tls.AdmitAsync(transport).ConfigureAwait(false);
            if (principal != Principal.Anonymous && Info.Sasl is null)
            {
                Info.Authenticate(principal, new Authentication("TLS"));
            }

            Touch();
            return true;
        }
        catch (TlsHandshakeException refused)
        {
            if (!Info.IsClosed)
            {
                services.Metrics.HandshakeFailed();
                NetworkTrace.HandshakeFailed(services.Logger, Info, refused.Message);
                Failures.OnConnectionFailed(ClientFailureKind.Tls, Info, refused.Message);
            }

            return false;
        }
    }

    private async Task ReceiveAsync()
    {
        for (var receives = 1; ; receives++)
        {
            while (ending is null && receiver.TryRead(out var frame))
            {
                if (!StartReceived(frame))
                {
                    return;
                }

                if (!pipeline.IsOpen)
                {
                    await pipeline.FlushAsync().ConfigureAwait(false);
                    await receiver.RestAsync(untilData: pipeline.WaitsForFetch).ConfigureAwait(false);
                    await pipeline.WaitForTurnAsync().ConfigureAwait(false);
                }
            }

            await pipeline.FlushAsync().ConfigureAwait(false);
            if (ending is not null || Info.IsClosed)
            {
                return;
            }

            if (receives % ReceivesInARow == 0)
            {
                await Task.Yield();
            }

            var received = await receiver.ReceiveAsync().ConfigureAwait(false);
            if (received == 0)
            {
                OnEnded();
                return;
            }

            receivedAt = services.Metrics.Received(received);
            Touch();
        }
    }

    private void OnEnded()
    {
        if (receiver.PartialBytes > 0 && !Info.IsClosed)
        {
            services.Metrics.Malformed();
            NetworkTrace.TruncatedFrame(services.Logger, Info, receiver.PartialBytes);
        }
    }

    /// <summary>Starts a request and those that arrived with it, and then runs their appends together.</summary>
    /// <returns>False if the connection must be closed.</returns>
    private bool StartReceived(Frame frame)
    {
        try
        {
            do
            {
                if (!Start(frame))
                {
                    return false;
                }
            }
            while (ending is null && pipeline.IsOpen && receiver.TryRead(out frame));
            return true;
        }
        finally
        {
            WorkChain.Replicas.Close();
        }
    }

    /// <summary>Starts a request; false when the connection is to be closed instead. Takes over the frame.</summary>
    private bool Start(Frame frame)
    {
        if (services.MetadataAge?.IsExceeded() == true)
        {
            frame.Release();
            Close(MetadataAgeLimit.Reason);
            return false;
        }

        if (Info.Sasl is { TakesRawTokens: true } && Handlers.TryGet(ApiKey.SaslAuthenticate, out var tokens))
        {
            Run(new RequestContext(this, frame, new RequestPrelude(ApiKey.SaslAuthenticate, -1, 0, null), 0, tokens));
            return !Info.IsClosed;
        }

        var reader = new ProtocolReader(frame.Memory, frame.Buffer);
        RequestPrelude prelude;
        try
        {
            prelude = ProtocolFrames.ReadRequestHeader(ref reader);
        }
        catch (ProtocolException exception)
        {
            frame.Release();
            NetworkTrace.BadHeader(services.Logger, Info, exception.Message);
            return Reject("its request header is malformed");
        }

        if (Info.Sasl is { } sasl && !sasl.Admits(prelude.ApiKey))
        {
            return RefuseBeforeLogin(sasl, frame, prelude, reader.Position);
        }

        if (!Handlers.TryGet(prelude.ApiKey, out var handler))
        {
            frame.Release();
            NetworkTrace.UnknownApi(services.Logger, Info, (short)prelude.ApiKey, prelude.Version, prelude.ClientId);
            return Reject($"API key {(short)prelude.ApiKey} is not supported");
        }

        if (prelude.Version >= handler.MinVersion && prelude.Version <= handler.MaxVersion)
        {
            Run(new RequestContext(this, frame, prelude, reader.Position, handler) { Times = services.Metrics.Requests?.Begin(receivedAt) });
        }
        else if (prelude.ApiKey == ApiKey.ApiVersions)
        {
            // The one answer that every client understands: version 0 (KIP-35, KIP-511).
            var context = new RequestContext(this, frame, prelude with { Version = 0 }, reader.Position, handler);
            pipeline.BeginStart(context);
            context.Complete(new ApiVersionsResponse { ErrorCode = ErrorCode.UnsupportedVersion, ApiKeys = [HandlerTable.VersionsOf(handler)] });
            pipeline.EndStart();
        }
        else
        {
            frame.Release();
            NetworkTrace.UnsupportedVersion(
                services.Logger, Info, prelude.ApiKey, prelude.Version, handler.MinVersion, handler.MaxVersion, prelude.ClientId);
            return Reject($"{prelude.ApiKey} version {prelude.Version} is not supported");
        }

        return !Info.IsClosed;
    }

    /// <summary>
    /// The one place where a request is not served because of who asks. Like Kafka it tells a client that is in the middle of its login that this is no time for another request, and others nothing.
    /// </summary>
    private bool RefuseBeforeLogin(SaslConversation sasl, Frame frame, in RequestPrelude prelude, int bodyPosition)
    {
        if (sasl.TakesTokens && Handlers.TryGet(prelude.ApiKey, out var handler) && prelude.Version >= handler.MinVersion && prelude.Version <= handler.MaxVersion)
        {
            var context = new RequestContext(this, frame, prelude, bodyPosition, handler);
            pipeline.BeginStart(context);
            pipeline.EndStart();
            context.EndLogin(SaslStateResponse.Create(prelude), $"the client sent {prelude.ApiKey} during authentication");
            return true;
        }

        frame.Release();
        if (sasl.HasExpired)
        {
            CloseExpired();
            return false;
        }

        NetworkTrace.NotLoggedIn(services.Logger, Info, prelude.ApiKey, prelude.Version);
        return Reject("it does not use SASL, which the listener requires");
    }

    private bool Reject(string reason)
    {
        Failures.OnConnectionFailed(ClientFailureKind.Protocol, Info, reason);
        services.Metrics.Malformed();
        Close("bad request");
        return false;
    }

    private void Run(RequestContext context)
    {
        // Whose quota it is, is not known before the login.
        if (services.Quotas.Clients is { } table && Info is not { Sasl: not null, Authentication: null } && !Info.IsNode)
        {
            context.BeginCounting(QuotasOf(table, context.ClientId), services.Time, services.QuotaTime);
        }

        pipeline.BeginStart(context);
        try
        {
            Handle(context);
        }
        finally
        {
            pipeline.EndStart();
            context.EndHandling();
        }
    }

    private static void Handle(RequestContext context)
    {
        var isSmall = context.Length <= MaxBytesWrittenHere;

        // A batched append runs after its handler has returned, where a request quota would not count it.
        var isBatched = isSmall && context.ApiKey == ApiKey.Produce && !context.HasRequestQuota;
        if (!isBatched)
        {
            // Earlier appends must not wait for a handler that may be slow.
            WorkChain.Replicas.Close();
        }

        if (isSmall)
        {
            WorkChain.Replicas.TryOpen();
        }

        try
        {
            context.Handler.Handle(context);
        }
        catch (Exception exception)
        {
            context.FailFromHandler(exception);
        }
        finally
        {
            if (!isBatched)
            {
                WorkChain.Replicas.Close();
            }
        }
    }

    private ClientQuotas QuotasOf(QuotaTable table, string? clientId)
    {
        var known = quotas;
        return known is not null && known.Table == table && known.ClientId == clientId && known.User == Info.Principal.Name
            ? known
            : quotas = table.Find(Info.Principal.Name, clientId);
    }

    private void Touch() => Interlocked.Exchange(ref lastActivity, services.Time.GetTimestamp());
}
