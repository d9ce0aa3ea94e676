using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ActorBroker.Amqp.Connections;
using ActorBroker.Amqp.Wire;
using ActorBroker.Queues;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;
using ActorBroker.Stomp.Sessions;
using ActorBroker.Stomp.Wire;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Stomp;

/// <summary>The state machine of a connection: its handshake, heartbeats, flow control and end. It runs in its mailbox.</summary>
internal sealed class StompConnection(ClientEndpoint endpoint, SerialMailbox mailbox, bool isWebSocket, ILogger logger)
    : IPumpedConnection, IStompPeer, IMessagingClient
{
    private const int SubscriptionBytes = 3 << 10;

    /// <summary>The size of unsent receipts at which the connection stops reading.</summary>
    private const int MaxUnsentReceiptBytes = 64 << 10;

    /// <summary>How long a closing connection waits for its frames to be stored, and then for the client to read.</summary>
    private const int EndTimeoutMs = 15_000, LingerMs = 2000;

    private readonly StompDecoder decoder = new();
    private readonly long connectedMs = endpoint.Context.Time.GetUtcNow().ToUnixTimeMilliseconds();
    private Task running = Task.CompletedTask;
    private StompSession? session;
    private Caller? caller;
    private CancellationTokenRegistration queuesStopping;
    private (StompException Error, string? Receipt)? failure;
    private (long SendMs, long ReceiveMs) heartbeat;
    private Phase phase;
    private bool hasInputEnded;
    private long receivedBytes;
    private long sentBytes;
    private long phaseMs;
    private long readIdleMs;
    private long writeIdleMs;

    private enum Phase
    {
        Open,

        /// <summary>The connection ignores its input, and waits for earlier frames to be stored.</summary>
        Ending,

        /// <summary>The connection has written its last frame.</summary>
        Ended,
    }

    public string Name => endpoint.Name;

    public string SessionId { get; } = $"session-{Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(16))}";

    public SerialMailbox Mailbox => mailbox;

    public AmqpWriter Output { get; } = new();

    public StompEncoder Encoder => field ??= new(Output, isWebSocket);

    public bool IsBusy => phase == Phase.Open && !running.IsCompleted;

    public bool WantsInput => phase != Phase.Open || (!IsBusy && !AwaitsMemory && session?.ProduceQuota.IsThrottled != true
        && InputBytes.Storing < endpoint.Context.Options.Amqp.MaxUnconfirmedBytes && UnsentReceiptBytes < MaxUnsentReceiptBytes);

    public (long Storing, long Partial) InputBytes => session is null ? default : (session.Receipts.PendingBytes, session.TransactionBytes);

    public bool AwaitsMemory { get; set; }

    /// <remarks>Closing a socket on which input still arrives would reset it, and the client would lose the last frame.</remarks>
    public bool IsFinished => phase == Phase.Ended
        && (phaseMs >= LingerMs || (sentBytes == Output.Position && (hasInputEnded || readIdleMs > ConnectionPump.TickMs)));

    private long UnsentReceiptBytes => Output.Position - sentBytes - (session?.Subscriptions.UnsentBytes ?? 0);

    private string Protocol => $"{(isWebSocket ? "Web " : "")}STOMP 1.{(int)Encoder.Version}";

    public void Start() => endpoint.Identify?.Invoke("STOMP", null);

    public int Receive(ReadOnlySpan<byte> bytes)
    {
        readIdleMs = 0;
        var rest = bytes;
        try
        {
            while (phase == Phase.Open && !IsBusy && decoder.Read(ref rest) is { } frame)
            {
                running = ExecuteAsync(frame);
            }
        }
        catch (StompException error)
        {
            Fail(error, decoder.Partial?["receipt"]);
        }

        var consumed = phase == Phase.Open ? bytes.Length - rest.Length : bytes.Length;
        receivedBytes += consumed;
        return consumed;
    }

    public void OnSent(int count)
    {
        sentBytes += count;
        writeIdleMs = 0;
        session?.Subscriptions.OnSent(sentBytes);

        // A slow client that is still reading gets the last frames.
        phaseMs = phase == Phase.Ended ? 0 : phaseMs;
    }

    public void EndTurn()
    {
        session?.EndTurn(grants: phase == Phase.Open && !Output.IsMuted);
        endpoint.Memory.Objects.Set((long)(session?.Subscriptions.All.Count ?? 0) * SubscriptionBytes);
        endpoint.Memory.Output.Set(UnsentReceiptBytes > InputGate.FreeBytes ? UnsentReceiptBytes : 0);
    }

    public void Tick(int elapsedMs)
    {
        phaseMs += elapsedMs;
        writeIdleMs = sentBytes < Output.Position ? 0 : writeIdleMs + elapsedMs;

        // The client's heartbeats are not seen while the server does not read.
        readIdleMs = WantsInput ? readIdleMs + elapsedMs : 0;
        if (heartbeat.SendMs > 0 && writeIdleMs >= heartbeat.SendMs / 2)
        {
            Encoder.WriteHeartbeat();
        }

        if (phase == Phase.Ending && phaseMs >= EndTimeoutMs)
        {
            Abort("Not confirmed", "The last frames are not yet stored, and may not take effect.");
        }
        else if (phase == Phase.Open && heartbeat.ReceiveMs > 0 && readIdleMs > (2 * heartbeat.ReceiveMs) + elapsedMs)
        {
            Abort("Missed heartbeats", $"The client has sent nothing for two intervals of {heartbeat.ReceiveMs} ms.");
        }
        else if (phase == Phase.Open && phaseMs % 1000 == 0 && !endpoint.Context.Stopping.IsCancellationRequested)
        {
            session?.Subscriptions.Check();
        }
    }

    /// <summary>A client may close its side and still read its receipts.</summary>
    public void OnInputEnded()
    {
        hasInputEnded = true;
        End(null);
    }

    public void OnOutputFailed() => Output.IsMuted = true;

    public void OnExpired() => Abort("connection_forced", endpoint.Context.Stopping.IsCancellationRequested ? "The node is stopping."
        : caller is null ? "The login has timed out."
        : "The credential has expired or was revoked.");

    public void Disconnect(string reason) => mailbox.Post(() => Abort("connection_forced", reason));

    public void Fail(Exception error) => Fail(error, null);

    public void Fail(Exception error, string? receipt)
    {
        failure ??= (Translate(error), receipt);
        End(null);
    }

    public void ReserveSubscription()
    {
        if (!endpoint.Memory.Objects.TryAdd(SubscriptionBytes))
        {
            throw new StompException("resource_error", endpoint.Memory.Objects.Holder.Deny());
        }
    }

    public Task<ClientSummary?> DescribeAsync()
    {
        var summary = new TaskCompletionSource<ClientSummary?>(TaskCreationOptions.RunContinuationsAsynchronously);
        mailbox.Post(() => summary.SetResult(session is null || phase != Phase.Open ? null : Describe(session)));
        return summary.Task;
    }

    /// <summary>Rounds the client's intervals up to whole seconds, as RabbitMQ does.</summary>
    private static (long SendMs, long ReceiveMs) NegotiateHeartbeat(StompFrame frame) =>
        (frame["heart-beat"] ?? "0,0").Split(',') is [var first, var second]
        && uint.TryParse(first, CultureInfo.InvariantCulture, out var sendsMs)
        && uint.TryParse(second, CultureInfo.InvariantCulture, out var wantsMs)
            ? ((wantsMs + 999L) / 1000 * 1000, (sendsMs + 999L) / 1000 * 1000)
            : throw frame.Invalid("heart-beat", "two numbers of milliseconds, such as 10000,10000");

    private ClientSummary Describe(StompSession open)
    {
        var remote = ClientEndpoint.Unmap(endpoint.Remote);
        var all = open.Subscriptions.All;
        return new(
            Name, endpoint.Context.NodeId, Protocol, caller!.Principal, open.VirtualHost, remote.Address.ToString(), remote.Port,
            endpoint.IsTls, connectedMs, WantsInput ? "running" : "flow", (int)(heartbeat.ReceiveMs / 1000), receivedBytes, sentBytes,
            FieldTable.Of(("product", "STOMP client")),
            [new(1, 0, all.Sum(static one => one.Unacknowledged), 0, true, false, [.. all.Select(static one => one.Summary)])]);
    }

    private async Task ExecuteAsync(StompFrame frame)
    {
        try
        {
            if (frame.Command == "DISCONNECT")
            {
                End(frame["receipt"]);
            }
            else
            {
                await (session?.ExecuteAsync(frame) ?? ConnectAsync(frame));
            }
        }
        catch (Exception error)
        {
            var isRefused = session is null && error is AmqpException or ServiceException;
            Fail(isRefused ? new StompException("Bad CONNECT", error.Message) : error, frame["receipt"]);
        }
    }

    private async Task ConnectAsync(StompFrame frame)
    {
        if (frame.Command is not ("CONNECT" or "STOMP"))
        {
            throw new StompException("Illegal command", "The first frame must be CONNECT.");
        }

        var accepted = (frame["accept-version"] ?? "1.0").Split(',', StringSplitOptions.TrimEntries);
        var minor = Array.FindLastIndex(["1.0", "1.1", "1.2"], version => accepted.Contains(version));
        decoder.Version = Encoder.Version =
            minor >= 0 ? (StompVersion)minor : throw new StompException("Version mismatch", "The supported versions are 1.0, 1.1 and 1.2.");
        var intervals = Encoder.Version == StompVersion.V10 ? default : NegotiateHeartbeat(frame);
        var context = endpoint.Context;
        endpoint.Identify?.Invoke("STOMP", frame["client-id"]);
        caller = await (Header("login") + Header("passcode") is ""
            ? endpoint.AuthenticateAsync(null)
            : new AmqpLogin(endpoint).AuthenticateAsync("PLAIN", Encoding.UTF8.GetBytes($"\0{Header("login")}\0{Header("passcode")}")));
        var queues = await context.Services.GetAsync<QueueService>(QueueService.Name, context.Stopping);
        var opened = await queues!.OpenAsync(caller, Header("host") ?? context.Options.Stomp.DefaultVirtualHost, this);
        session = new(this, queues, opened, frame["client-id"] ?? "");
        queuesStopping = queues.Context.Stopping.Register(() => Disconnect("The node is stopping."));
        decoder.MaxBodyBytes = context.Options.Queues.MaxMessageBytes;
        heartbeat = intervals;
        Encoder.Write(new("CONNECTED")
        {
            ["server"] = $"ActorBroker/{typeof(StompConnection).Assembly.GetName().Version!.ToString(3)}",
            ["session"] = SessionId,
            ["heart-beat"] = $"{heartbeat.SendMs},{heartbeat.ReceiveMs}",
            ["version"] = $"1.{minor}",
        });

        string? Header(string name) => minor == 0 ? frame[name]?.TrimStart(' ') : frame[name];
    }

    private StompException Translate(Exception error)
    {
        switch (error is QueueException failed ? AmqpException.From(failed) : error)
        {
            case StompException known:
                return known;
            case AmqpException amqp:
                return new(JsonNamingPolicy.SnakeCaseLower.ConvertName($"{amqp.Code}"), amqp.Message);
            case ServiceException or OperationCanceledException:
                return new("connection_forced", error.Message);
            default:
                StompTrace.ConnectionFailed(logger, Name, error);
                return new("Processing error", "The node's log has the details.");
        }
    }

    /// <summary>Reports an error without waiting for the receipts of earlier frames.</summary>
    private void Abort(string title, string detail)
    {
        Fail(new StompException(title, detail));
        WriteLastFrame(null);
    }

    private void End(string? receipt)
    {
        if (phase == Phase.Open)
        {
            phase = Phase.Ending;
            phaseMs = 0;
            _ = EndAsync(receipt);
        }
    }

    private async Task EndAsync(string? receipt)
    {
        // The frame that ends the connection may not be in `running` yet.
        await Task.Yield();
        await running;
        await (session?.CloseAsync() ?? Task.CompletedTask);
        queuesStopping.Unregister();
        WriteLastFrame(receipt);
    }

    private void WriteLastFrame(string? receipt)
    {
        if (phase == Phase.Ended)
        {
            return;
        }

        if (failure is var (error, cause))
        {
            StompTrace.Closing(logger, Name, error.Message);
            Encoder.WriteError(error.Title, error.Message, cause);
        }
        else if (receipt is not null)
        {
            Encoder.Write(new("RECEIPT") { ["receipt-id"] = receipt });
        }

        Output.IsMuted = true;
        phase = Phase.Ended;
        phaseMs = 0;
    }
}
