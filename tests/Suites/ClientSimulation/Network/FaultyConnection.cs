using System.Threading.Channels;
using ActorBroker.Testing.Seeded;

namespace ClientSimulation;

/// <summary>A client's connection to a broker. It keeps the order of frames, as TCP does, and injects faults on the event loop.</summary>
internal sealed class FaultyConnection : SequentialStream
{
    /// <summary>The default of <c>producer.id.expiration.ms</c>.</summary>
    private const long ProducerIdExpirationMs = 24 * 60 * 60_000;

    private readonly SimulatedCluster cluster;
    private readonly ClientHost host;
    private readonly TestNode node;
    private readonly string name;
    private readonly FramePipe requests;
    private readonly FramePipe responses;
    private readonly Stream reader;
    private readonly Channel<byte[]> written = Channel.CreateUnbounded<byte[]>();
    private readonly Channel<WireExchange> inFlight = Channel.CreateUnbounded<WireExchange>();
    private readonly Queue<WireExchange> atBroker = [];
    private bool isEnded;

    public FaultyConnection(SimulatedCluster cluster, ClientHost host, TestNode node)
    {
        (this.cluster, this.host, this.node, name) = (cluster, host, node, $"{host.Name}>{node.Id}");
        requests = new FramePipe(frame => _ = frame is null ? written.Writer.TryComplete() : written.Writer.TryWrite(frame));
        responses = new FramePipe(frame => cluster.Loop.Post(() => Receive(frame)));
        reader = responses.Reader.AsStream(leaveOpen: true);
    }

    public bool TryOpen()
    {
        if (!node.TryConnect(new NodeEnd(requests, responses)))
        {
            return false;
        }

        host.Connections.Add(this);
        _ = cluster.WatchAsync(name, ForwardRequestsAsync());
        _ = cluster.WatchAsync(name, ForwardResponsesAsync());
        return true;
    }

    public void Reset()
    {
        host.LostConnection |= !isEnded;
        End();
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        reader.ReadAsync(buffer, cancellationToken);

    public override void Write(ReadOnlySpan<byte> buffer) => requests.Write(buffer);

    /// <summary>Writes the bytes, sometimes after a delay, as a socket with a full send buffer does.</summary>
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (host.Faults != HostFaults.None && cluster.FaultRate > 0 && host.Dice.Chance(0.3))
        {
            await cluster.Loop.DelayAsync(host.Dice.Next(30)).ConfigureAwait(false);
        }

        requests.Write(buffer.Span);
    }

    protected override void Dispose(bool disposing)
    {
        CloseClientSide();
        base.Dispose(disposing);
    }

    private void CloseClientSide()
    {
        requests.EndWriting();
        responses.Deliver(null);
    }

    private void End()
    {
        isEnded = true;
        CloseClientSide();
        requests.Deliver(null);
        inFlight.Writer.TryComplete();
        host.Connections.Remove(this);
        UpdateBusy();
    }

    private async Task ForwardRequestsAsync()
    {
        await foreach (var frame in written.Reader.ReadAllAsync())
        {
            var exchange = new WireExchange(frame);
            if (isEnded || !host.TryCount(exchange.Request.ApiKey))
            {
                return;
            }

            exchange.Fault = RequestFaults.Choose(exchange.Request, host.Dice, host.Faults == HostFaults.All ? cluster.FaultRate : 0);
            if (exchange.Fault == RequestFault.LateRequest)
            {
                CloseClientSide();
                var sentAtMs = cluster.NowMs;
                await cluster.Loop.DelayAsync(host.Dice.Next(3000));
                if (cluster.NowMs - sentAtMs >= ProducerIdExpirationMs)
                {
                    // The clock jumped. Like Kafka, a broker cannot detect a duplicate after the producer's state has expired.
                    exchange.Fault = RequestFault.LostRequest;
                }
            }

            Forward(exchange);
        }

        End();
    }

    private void Forward(WireExchange exchange)
    {
        cluster.Report.Trace(name, exchange.Request);
        host.CheckIdentity(exchange.Request);
        if (exchange.Fault != RequestFault.None)
        {
            cluster.Report.Fault(name, $"{exchange.Fault}");
        }

        if (exchange.Fault == RequestFault.LostRequest)
        {
            Reset();
        }
        else if (Intercept(exchange) is { } response)
        {
            exchange.Response.SetResult(response);
            inFlight.Writer.TryWrite(exchange);
        }
        else
        {
            if (exchange.Request is not ProduceRequest { Acks: 0 })
            {
                inFlight.Writer.TryWrite(exchange);
                atBroker.Enqueue(exchange);
                UpdateBusy();
            }

            requests.Deliver(exchange.EncodeRequest());
        }
    }

    private IApiResponse? Intercept(WireExchange exchange) => exchange.Fault == RequestFault.Rejection
        ? RequestFaults.ErrorResponse(exchange, host.Dice)
        : cluster.Issuer?.Authenticate(exchange.Request) ?? (host.DeniesReads ? RequestFaults.Deny(exchange) : null);

    private void Receive(byte[]? frame)
    {
        if (frame is null)
        {
            Reset();
            return;
        }

        var exchange = atBroker.Dequeue();
        var response = exchange.DecodeResponse(frame);
        UpdateBusy();
        host.OnResponse?.Invoke(response);
        if (response is IErrorResponse { ErrorCode: ErrorCode.CoordinatorLoadInProgress or ErrorCode.NotCoordinator })
        {
            // A coordinator loads its state on a dedicated thread, which the event loop cannot observe.
            _ = cluster.Loop.FreezeAsync(() => Task.Delay(1));
        }

        exchange.Response.SetResult(response);
    }

    /// <summary>Makes the clock wait for the broker, except during a rebalance, in which the broker waits for the clock.</summary>
    private void UpdateBusy() =>
        _ = !isEnded && atBroker.TryPeek(out var oldest) && oldest.Request.ApiKey is not (ApiKey.JoinGroup or ApiKey.SyncGroup)
            ? cluster.Loop.Busy.Add(this)
            : cluster.Loop.Busy.Remove(this);

    private async Task ForwardResponsesAsync()
    {
        await foreach (var exchange in inFlight.Reader.ReadAllAsync())
        {
            var response = await exchange.Response.Task;
            var longPollMs = exchange.LongPollMs(response);
            if (longPollMs == 0)
            {
                cluster.Report.Trace(name, response);
            }

            switch (exchange.Fault)
            {
                case RequestFault.LostResponse:
                    Reset();
                    return;
                case RequestFault.Timeout:
                    return;
                case RequestFault.ErrorAfterWrite:
                    response = RequestFaults.ErrorResponse(exchange, host.Dice);
                    cluster.Report.Trace($"{name} replaced by", response);
                    break;
            }

            await cluster.Loop.DelayAsync(exchange.Fault == RequestFault.SlowResponse ? host.Dice.Next(3000) : longPollMs);
            responses.Deliver(exchange.EncodeResponse(response));
        }
    }
}
