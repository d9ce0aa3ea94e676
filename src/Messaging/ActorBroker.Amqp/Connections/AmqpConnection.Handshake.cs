using ActorBroker.Amqp.Channels;
using ActorBroker.Amqp.Wire;
using ActorBroker.Queues;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Connections;

internal sealed partial class AmqpConnection
{
    private const int HandshakeTimeoutMs = 10_000;
    private const int MinFrameBytes = 4096;

    /// <summary>The frame size before connection.tune-ok, which leaves space for a large token.</summary>
    private const int HandshakeFrameBytes = 32 * 1024;

    private static readonly FieldTable Capabilities = FieldTable.Of(
        ("publisher_confirms", true), ("exchange_exchange_bindings", true), ("basic.nack", true), ("consumer_cancel_notify", true),
        ("connection.blocked", true), ("consumer_priorities", true), ("authentication_failure_close", true), ("per_consumer_qos", true),
        ("direct_reply_to", true), (ChannelPublisher.MigrationHeader, true));

    private readonly AmqpLogin login = new(endpoint);
    private MethodId expected = MethodId.ConnectionStartOk;
    private FieldTable clientProperties = FieldTable.Empty;
    private Caller? caller;
    private int maxFrameBytes = HandshakeFrameBytes;
    private int maxChannels;
    private int heartbeatMs;
    private int handshakeMs;

    public bool AcceptsCancels => HasCapability("consumer_cancel_notify");

    /// <remarks>Celery raises its prefetch for each scheduled task, with the global flag only if the product is RabbitMQ.</remarks>
    public bool AdjustsPrefetch => clientProperties["product"] is "py-amqp";

    /// <summary>Responds to the client's protocol header.</summary>
    public void Start()
    {
        var properties = FieldTable.Of(
            ("capabilities", Capabilities), ("cluster_name", endpoint.Context.ClusterId), ("product", "ActorBroker"),
            ("version", RabbitIdentity.Version), ("platform", ".NET"),
            ("information", $"ActorBroker {typeof(AmqpConnection).Assembly.GetName().Version!.ToString(3)}"));
        Output.Method(0, MethodId.ConnectionStart).Byte(0).Byte(9).Table(properties).LongString(login.Mechanisms).LongString("en_US").End();
    }

    /// <summary>The value 0 asks for no limit.</summary>
    private static int Negotiate(string name, long wanted, int min, int max)
    {
        var problem = wanted == 0 || wanted > max ? $"higher than the maximum allowed value ({max})"
            : wanted < min ? $"lower than the minimum allowed value ({min})"
            : null;
        return problem is null ? (int)wanted : throw new AmqpException(ReplyCode.NotAllowed, $"negotiated {name} = {wanted} is {problem}");
    }

    private bool HasCapability(string name) => (clientProperties["capabilities"] as FieldTable)?[name] is true;

    private void Execute(ClientMethod method)
    {
        switch (method)
        {
            case { Id: MethodId.ConnectionClose }:
                OnClientClose();
                break;
            case { Id: MethodId.ConnectionBlocked or MethodId.ConnectionUnblocked } when services is not null:
                break;
            case { Id: >= MethodId.ChannelOpen }:
                throw new AmqpException(ReplyCode.ChannelError, "only connection methods can be sent on channel 0");
            case { Id: var id } when id != expected:
                throw new AmqpException(ReplyCode.CommandInvalid, $"unexpected method {id} on channel 0");
            case ConnectionTuneOk tune:
                maxFrameBytes = Negotiate("frame_max", tune.MaxFrameBytes, MinFrameBytes, options.MaxFrameBytes);
                maxChannels = Negotiate("channel_max", tune.MaxChannels, 1, options.MaxChannels);
                (heartbeatMs, expected) = (tune.HeartbeatSeconds * 1000, MethodId.ConnectionOpen);
                break;
            default:
                _ = RunAsync(method);
                break;
        }
    }

    private async Task RunAsync(ClientMethod method)
    {
        IsBusy = true;
        try
        {
            await (method switch
            {
                ConnectionStartOk start => AuthenticateAsync(start),
                ConnectionOpen open => OpenAsync(open.VirtualHost),
                _ => RenewAsync((ConnectionUpdateSecret)method),
            });
        }
        catch (Exception error)
        {
            var known = error switch
            {
                QueueException { Kind: QueueError.NotFound or QueueError.AccessRefused } => new(ReplyCode.NotAllowed, error.Message),
                ServiceException => new(ReplyCode.ConnectionForced, error.Message),
                OperationCanceledException => Expiry,
                _ => error as AmqpException,
            };
            known?.Method = method.Id;
            Fail(known ?? error);
        }

        IsBusy = false;
    }

    private async Task AuthenticateAsync(ConnectionStartOk method)
    {
        clientProperties = method.Properties;
        endpoint.Identify?.Invoke("AMQP 0-9-1", clientProperties["connection_name"] as string);
        caller = await login.AuthenticateAsync(method.Mechanism, method.Response);
        expected = MethodId.ConnectionTuneOk;
        Output.Method(0, MethodId.ConnectionTune).UInt16((ushort)options.MaxChannels).UInt32((uint)options.MaxFrameBytes)
            .UInt16((ushort)((options.HeartbeatMs + 999) / 1000)).End();
    }

    private async Task OpenAsync(string virtualHost)
    {
        var queues = await endpoint.Context.Services.GetAsync<QueueService>(QueueService.Name, endpoint.Context.Stopping);
        var session = await queues!.OpenAsync(caller!, virtualHost, this);
        if (isEnding)
        {
            await session.DisposeAsync();
            return;
        }

        services = new(this, queues, session, clientProperties["connection_name"] as string ?? "", maxFrameBytes);
        queuesStopping = queues.Context.Stopping.Register(() => mailbox.Post(() => Fail(Shutdown)));
        expected = MethodId.ConnectionUpdateSecret;
        Output.Method(0, MethodId.ConnectionOpenOk).ShortString("").End();
        AmqpTrace.Opened(logger, Name, virtualHost, caller!.Principal);
    }

    private async Task RenewAsync(ConnectionUpdateSecret method)
    {
        await login.RenewAsync(method.Secret);
        Output.Method(0, MethodId.ConnectionUpdateSecretOk).End();
    }

    private void TickHandshake(int elapsedMs)
    {
        if (services is null && !IsBusy && (handshakeMs += elapsedMs) > HandshakeTimeoutMs)
        {
            Abandon($"the client has not finished the handshake within {HandshakeTimeoutMs / 1000} s");
        }
    }
}
