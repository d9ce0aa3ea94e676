using System.Buffers.Binary;
using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Threading.Channels;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>
/// One connection to one node, as it is or encrypted. Requests are pipelined: they are written in the order of the calls, and answers find their request by
/// correlation id. The first failure ends the connection and every request on it.
/// </summary>
internal sealed class BrokerConnection : IDisposable
{
    private const int OutgoingLimit = 64;
    private const short FirstVersionWithClusterCheck = 5;

    /// <summary>How long a thread may wait for an answer that it needs at once. A broker that is near has it by then.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(1);

    private static readonly string SoftwareVersion = typeof(BrokerConnection).Assembly.GetName().Version!.ToString(3);

    private readonly ByteStream stream;
    private readonly ClientOptions options;
    private readonly ConnectionLogin? login;
    private readonly TurnSocket? turns;
    private readonly AnswerReceiver receiver;

    /// <summary>Null where the thread that asks sends the request, too.</summary>
    private readonly Channel<OutgoingRequest>? outgoing;
    private readonly Dictionary<int, TaskCompletionSource<byte[]>> waiting = [];
    private readonly Lock gate = new();
    private Exception? failure;
    private int lastCorrelationId;
    private int answers;
    private int unwritten;
    private long lastUsedAt = Environment.TickCount64;

    /// <summary>A share session ends with its connection, which would release the records that the member holds.</summary>
    private bool hasShareSession;

    private BrokerConnection(ByteStream stream, TurnSocket? turns, BrokerAddress address, ClientOptions options)
    {
        this.stream = stream;
        this.turns = turns;
        outgoing = turns is null ? NewQueue() : null;
        receiver = new AnswerReceiver(stream, options.ReceiveMaxBytes, Answer);
        login = options.Security?.Sasl is { } sasl ? new ConnectionLogin(sasl, options.RequestTimeoutMs) : null;
        this.options = options;
        Address = address;
        Versions = new ApiVersionTable(new ApiVersionsResponse());
    }

    public BrokerAddress Address { get; private set; }

    public ApiVersionTable Versions { get; private set; }

    /// <summary>Where its requests are counted; null for nowhere.</summary>
    public OwnFigures? Figures { get; set; }

    /// <summary>Gets or sets the selector to notify when the connection is lost.</summary>
    public BrokerSelector? Selector { get; set; }

    public bool IsUsable => Volatile.Read(ref failure) is null;

    /// <summary>Records a use, which restarts the idle time.</summary>
    public void Touch() => Volatile.Write(ref lastUsedAt, Environment.TickCount64);

    /// <summary>Returns the milliseconds since the last use, or 0 while closing the connection would affect a caller.</summary>
    public long IdleMs()
    {
        lock (gate)
        {
            var isBusy = waiting.Count > 0 || Volatile.Read(ref unwritten) > 0 || hasShareSession;
            return isBusy ? 0 : Environment.TickCount64 - Volatile.Read(ref lastUsedAt);
        }
    }

    /// <summary>Tells which node it is, when the connection was opened to an address of which only that was known.</summary>
    public void Identify(BrokerAddress node)
    {
        if (Address.NodeId < 0)
        {
            Address = node;
        }
    }

    /// <summary>Connects, asks for the node's API versions, and logs in.</summary>
    /// <param name="inTurn">Whether the thread that asks does all the work itself (<see cref="TurnSocket"/>). Connections with TLS, with a login or without a socket are as others.</param>
    /// <param name="clusterId">The cluster that the node must belong to (KIP-1242); null to skip the check.</param>
    /// <exception cref="KafkaException">The node cannot be reached or does not speak the protocol.</exception>
    /// <exception cref="KafkaAuthenticationException">One side does not accept who the other is.</exception>
    public static async Task<BrokerConnection> OpenAsync(
        BrokerAddress address, ClientOptions options, CancellationToken cancellation, bool inTurn = false, string? clusterId = null)
    {
        var connection = inTurn && options is { Security: null, Connect: null }
            ? ConnectInTurn(address, options, cancellation)
            : new BrokerConnection(await Dialer.ConnectAsync(address, options, cancellation).ConfigureAwait(false), null, address, options);
        if (connection.turns is null)
        {
            _ = connection.ReceiveLoopAsync();
        }

        try
        {
            await connection.NegotiateAsync(clusterId, cancellation).ConfigureAwait(false);
            if (connection.login is { } login)
            {
                await login.RunAsync(connection, cancellation).ConfigureAwait(false);
                if (clusterId is not null && connection.Versions.Choose(ApiKey.ApiVersions) >= FirstVersionWithClusterCheck)
                {
                    // A broker compares the ids only after authentication.
                    await connection.NegotiateAsync(clusterId, cancellation).ConfigureAwait(false);
                }
            }

            if (connection.turns is null)
            {
                _ = connection.SendLoopAsync();
            }

            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Sends a request in the given version and reads its response.</summary>
    public async Task<TResponse> SendAsync<TResponse>(IApiRequest request, short version, CancellationToken cancellation, int extraTimeoutMs = 0)
        where TResponse : IApiResponse, new()
    {
        var frame = await CallAsync(request, version, extraTimeoutMs, cancellation).ConfigureAwait(false);
        return Parse<TResponse>(frame, version);
    }

    /// <summary>Sends a request while no other is in flight, and receives the response into an array that the caller reuses.</summary>
    /// <param name="allocate">Returns an array of at least the given size. After an exception, it must not be reused.</param>
    public async Task<TResponse> SendIntoAsync<TResponse>(
        IApiRequest request, short version, Func<int, byte[]> allocate, int extraTimeoutMs, CancellationToken cancellation)
        where TResponse : IApiResponse, new()
    {
        var length = 0;
        receiver.Allocate = size => allocate(length = size);
        try
        {
            var frame = await CallAsync(request, version, extraTimeoutMs, cancellation).ConfigureAwait(false);
            return Parse<TResponse>(frame.AsMemory(0, length), version);
        }
        finally
        {
            receiver.Allocate = null;
        }
    }

    /// <summary>Sends a request in the newest version that both sides know.</summary>
    public Task<TResponse> SendAsync<TResponse>(IApiRequest request, CancellationToken cancellation)
        where TResponse : IApiResponse, new() => SendAsync<TResponse>(request, Versions.Choose(request.ApiKey), cancellation);

    /// <summary>Sends a request that is answered soon, while no other is under way. The calling thread waits a moment for the answer, if nobody else receives, and goes on with it: no other thread is woken.</summary>
    public async ValueTask<TResponse> SendAndWaitAsync<TResponse>(IApiRequest request, short version, CancellationToken cancellation)
        where TResponse : IApiResponse, new()
    {
        var frame = turns is null && receiver.TryTake()
            ? await CallHereAsync(request, version, cancellation).ConfigureAwait(false)
            : await CallAsync(request, version, 0, cancellation).ConfigureAwait(false);
        return Parse<TResponse>(frame, version);
    }

    /// <summary>Sends a request of the login, ahead of all others.</summary>
    public async Task<TResponse> SendAheadAsync<TResponse>(IApiRequest request, short version, CancellationToken cancellation)
        where TResponse : IApiResponse, new() => Parse<TResponse>(await CallAheadAsync(request, version, cancellation).ConfigureAwait(false), version);

    /// <summary>Sends a request that the broker does not answer (Produce with acks 0). Completes when it is written to the socket.</summary>
    public async Task SendWithoutAnswerAsync(IApiRequest request, short version, CancellationToken cancellation)
    {
        var writer = Serialize(request, version, Interlocked.Increment(ref lastCorrelationId));
        var written = new TaskCompletionSource<byte[]>();
        Interlocked.Increment(ref unwritten);
        try
        {
            await EnqueueAsync(writer, cancellation, written).ConfigureAwait(false);
            await AnswerAsync(written.Task, request.ApiKey, 0, cancellation).ConfigureAwait(false);
            Touch();
        }
        finally
        {
            Interlocked.Decrement(ref unwritten);
        }
    }

    /// <summary>
    /// Completes when the broker has read all earlier requests. Closing a socket before that can reset the connection,
    /// which discards the unread bytes.
    /// </summary>
    public Task DrainAsync(CancellationToken cancellation) => SendAsync<MetadataResponse>(new MetadataRequest { Topics = [] }, cancellation);

    public void Dispose() => Fail(new KafkaException(ErrorCode.NetworkException, $"the connection to {Address} was closed"), isClosed: true);

    public void CloseAsIdle() =>
        Fail(new KafkaException(ErrorCode.NetworkException, $"the idle connection to {Address} was closed") { IsIdleClose = true }, true);

    private static BrokerConnection ConnectInTurn(BrokerAddress address, ClientOptions options, CancellationToken cancellation)
    {
        var socket = Dialer.Connect(address, options, cancellation);
        return new BrokerConnection(new SocketByteStream(socket, busyPolls: false), new TurnSocket(socket, options.ReceiveMaxBytes), address, options);
    }

    private static Channel<OutgoingRequest> NewQueue() =>
        Channel.CreateBounded<OutgoingRequest>(new BoundedChannelOptions(OutgoingLimit) { SingleReader = true, AllowSynchronousContinuations = true });

    private async Task NegotiateAsync(string? clusterId, CancellationToken cancellation)
    {
        var request = new ApiVersionsRequest { ClientSoftwareName = "actorbroker-client", ClientSoftwareVersion = SoftwareVersion };
        (request.ClusterId, request.NodeId) = (clusterId, clusterId is null ? -1 : Address.NodeId);
        var version = ApiVersionsRequest.MaxVersion;
        var frame = await CallAheadAsync(request, version, cancellation).ConfigureAwait(false);

        // A broker that does not know the version answers in version 0 (KIP-511).
        if (ErrorOf(frame) == ErrorCode.UnsupportedVersion)
        {
            var known = Parse<ApiVersionsResponse>(frame, 0).ApiKeys.Find(api => api.ApiKey == (short)ApiKey.ApiVersions);
            version = Math.Min(ApiVersionsRequest.MaxVersion, known?.MaxVersion ?? 0);
            frame = await CallAheadAsync(request, version, cancellation).ConfigureAwait(false);
        }

        var response = Parse<ApiVersionsResponse>(frame, version);
        if (response.ErrorCode == ErrorCode.RebootstrapRequired)
        {
            // To callers the node is unreachable, so they retry after a metadata refresh.
            throw new KafkaException(
                ErrorCode.NetworkException,
                $"{Address} does not lead to that node of cluster {clusterId}. If this persists, check advertised.listeners.",
                new KafkaException(response.ErrorCode));
        }

        if (response.ErrorCode != ErrorCode.None)
        {
            throw new KafkaException(response.ErrorCode, $"{Address} rejected the ApiVersions request");
        }

        Versions = new ApiVersionTable(response);

        static ErrorCode ErrorOf(byte[] frame)
        {
            var reader = new ProtocolReader(frame);
            reader.ReadInt32();
            return reader.ReadErrorCode();
        }
    }

    private TResponse Parse<TResponse>(ReadOnlyMemory<byte> frame, short version)
        where TResponse : IApiResponse, new()
    {
        try
        {
            var reader = new ProtocolReader(frame);
            var response = new TResponse();
            ProtocolFrames.ReadResponseHeader(ref reader, response.ApiKey, version);
            response.Read(ref reader, version);
            return response;
        }
        catch (ProtocolException problem)
        {
            var failure = new KafkaException(ErrorCode.NetworkException,
                $"{Address} sent a malformed response: {problem.Message}", problem);
            Fail(failure);
            throw failure;
        }
    }

    private Task<byte[]> CallAsync(IApiRequest request, short version, int extraTimeoutMs, CancellationToken cancellation) =>
        turns is null ? CallInLineAsync(request, version, extraTimeoutMs, cancellation) : Task.FromResult(CallInTurn(turns, request, version, extraTimeoutMs, cancellation));

    private async Task<byte[]> CallInLineAsync(IApiRequest request, short version, int extraTimeoutMs, CancellationToken cancellation)
    {
        var started = Stopwatch.GetTimestamp();
        var (writer, answer) = Prepare(request, version);
        await EnqueueAsync(writer, cancellation).ConfigureAwait(false);
        var frame = await AnswerAsync(answer, request.ApiKey, extraTimeoutMs, cancellation).ConfigureAwait(false);
        Figures?.AddRequest(request.ApiKey, Address.NodeId, started);
        return frame;
    }

    /// <summary>The calling thread is the one who receives, and gives that back in the end.</summary>
    private ValueTask<byte[]> CallHereAsync(IApiRequest request, short version, CancellationToken cancellation)
    {
        var started = Stopwatch.GetTimestamp();
        byte[]? frame = null;
        try
        {
            var correlationId = Interlocked.Increment(ref lastCorrelationId);
            var sending = EnqueueAsync(Serialize(request, version, correlationId), cancellation);
            frame = sending.IsCompletedSuccessfully ? receiver.AwaitAnswer(correlationId, Patience) : null;
            if (frame is null)
            {
                return new ValueTask<byte[]>(GoOnAsync(sending, Expect(request.ApiKey, correlationId), request.ApiKey, cancellation));
            }

            answers++;
            Figures?.AddRequest(request.ApiKey, Address.NodeId, started);
            return new ValueTask<byte[]>(frame);
        }
        catch (Exception problem) when (IsLoss(problem))
        {
            Fail(Lost(problem));
            throw failure!;
        }
        finally
        {
            receiver.GiveBack(wasSlow: frame is null);
        }
    }

    private async Task<byte[]> GoOnAsync(ValueTask sending, Task<byte[]> answer, ApiKey key, CancellationToken cancellation)
    {
        await sending.ConfigureAwait(false);
        return await AnswerAsync(answer, key, 0, cancellation).ConfigureAwait(false);
    }

    /// <summary>Sends at once, ahead of what is in the queue: before the loop that sends has begun, or from within it.</summary>
    private Task<byte[]> CallAheadAsync(IApiRequest request, short version, CancellationToken cancellation) =>
        turns is null ? CallAtOnceAsync(request, version, cancellation) : CallAsync(request, version, 0, cancellation);

    private async Task<byte[]> CallAtOnceAsync(IApiRequest request, short version, CancellationToken cancellation)
    {
        var (writer, answer) = Prepare(request, version);
        using (writer)
        {
            try
            {
                await stream.SendAllAsync([writer.ToArray()]).ConfigureAwait(false);
            }
            catch (Exception problem) when (IsLoss(problem))
            {
                Fail(Lost(problem));
            }
        }

        return await AnswerAsync(answer, request.ApiKey, 0, cancellation).ConfigureAwait(false);
    }

    /// <summary>Nobody else receives: the frame that comes next is the answer.</summary>
    private byte[] CallInTurn(TurnSocket turns, IApiRequest request, short version, int extraTimeoutMs, CancellationToken cancellation)
    {
        using var writer = Serialize(request, version, ++lastCorrelationId);
        using var ending = cancellation.UnsafeRegister(static connection => ((BrokerConnection)connection!).Dispose(), this);
        try
        {
            var frame = failure is null ? turns.Ask(writer.ToArray(), int.CreateSaturating((long)options.RequestTimeoutMs + extraTimeoutMs)) : throw failure;
            answers++;
            return frame;
        }
        catch (Exception problem) when (IsLoss(problem))
        {
            cancellation.ThrowIfCancellationRequested();
            Fail(problem is SocketException { SocketErrorCode: SocketError.TimedOut } ? Silence(request.ApiKey, problem) : Lost(problem));
            throw failure!;
        }
    }

    private (ProtocolWriter Writer, Task<byte[]> Answer) Prepare(IApiRequest request, short version)
    {
        var correlationId = Interlocked.Increment(ref lastCorrelationId);
        return (Serialize(request, version, correlationId), Expect(request.ApiKey, correlationId));
    }

    private Task<byte[]> Expect(ApiKey key, int correlationId)
    {
        // Records are handed over by the thread that receives them: nobody's code runs there but callbacks that must not block.
        var answer = new TaskCompletionSource<byte[]>(key is ApiKey.Produce or ApiKey.Fetch ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
        {
            if (failure is not null)
            {
                answer.SetException(failure);
                return answer.Task;
            }

            waiting.Add(correlationId, answer);
            hasShareSession |= key == ApiKey.ShareFetch;
        }

        receiver.Expect();
        return answer.Task;
    }

    private async Task<byte[]> AnswerAsync(Task<byte[]> answer, ApiKey key, int extraTimeoutMs, CancellationToken cancellation)
    {
        try
        {
            return await answer.WaitAsync(TimeSpan.FromMilliseconds((long)options.RequestTimeoutMs + extraTimeoutMs), cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException problem)
        {
            var failure = Silence(key, problem);
            Fail(failure);
            throw failure;
        }
    }

    private KafkaException Silence(ApiKey key, Exception problem) =>
        new(ErrorCode.RequestTimedOut, $"{Address} did not respond to {key} in time", problem) { UnresponsiveBroker = Address };

    private ProtocolWriter Serialize(IApiRequest request, short version, int correlationId)
    {
        var writer = new ProtocolWriter();
        try
        {
            ProtocolFrames.WriteRequest(writer, request, version, correlationId, options.ClientId);
            return writer;
        }
        catch (ProtocolException problem)
        {
            writer.Dispose();
            throw new KafkaException(ErrorCode.UnsupportedVersion, $"{Address} does not support this request: {problem.Reason}", problem);
        }
    }

    private async ValueTask EnqueueAsync(ProtocolWriter writer, CancellationToken cancellation, TaskCompletionSource<byte[]>? written = null)
    {
        try
        {
            await outgoing!.Writer.WriteAsync(new OutgoingRequest(writer, written), cancellation).ConfigureAwait(false);
        }
        catch (ChannelClosedException)
        {
            writer.Dispose();
            throw failure!;
        }
        catch (OperationCanceledException)
        {
            writer.Dispose();
            throw;
        }
    }

    private async Task SendLoopAsync()
    {
        var requests = outgoing!.Reader;
        var writers = new List<ProtocolWriter>();
        var segments = new List<FrameSegment>();
        var buffers = new List<ArraySegment<byte>>();
        TaskCompletionSource<byte[]>? written = null;
        try
        {
            while (await requests.WaitToReadAsync().ConfigureAwait(false))
            {
                if (login is { IsDue: true })
                {
                    // Nothing else may be sent meanwhile. Answers to what was sent before still come.
                    await login.RunAsync(this, CancellationToken.None).ConfigureAwait(false);
                }

                // Everything that gathered while the last write ran goes into one.
                // A request without a response ends the write, so that a later failure does not cause its retry.
                while (written is null && writers.Count < OutgoingLimit && requests.TryRead(out var request))
                {
                    writers.Add(request.Writer);
                    request.Writer.CopySegmentsTo(segments);
                    written = request.Written;
                }

                foreach (var segment in segments)
                {
                    buffers.Add(ToArray(segment));
                }

                await stream.SendAllAsync(buffers).ConfigureAwait(false);
                foreach (var writer in writers)
                {
                    writer.Dispose();
                }

                writers.Clear();
                segments.Clear();
                buffers.Clear();
                written?.SetResult([]);
                written = null;
            }
        }
        catch (Exception problem)
        {
            Fail(Lost(problem));
        }
        finally
        {
            foreach (var writer in writers)
            {
                writer.Dispose();
            }

            written?.TrySetException(failure!);
            while (requests.TryRead(out var request))
            {
                request.Writer.Dispose();
                request.Written?.TrySetException(failure!);
            }
        }
    }

    private static ArraySegment<byte> ToArray(FrameSegment segment)
    {
        if (segment.Payload is { } payload)
        {
            return new ArraySegment<byte>(payload.ToArray());
        }

        return MemoryMarshal.TryGetArray(segment.Memory, out var array) ? array : new ArraySegment<byte>(segment.Memory.ToArray());
    }

    private async Task ReceiveLoopAsync()
    {
        try
        {
            await receiver.RunAsync().ConfigureAwait(false);
            Fail(Lost(null));
        }
        catch (Exception problem) when (IsLoss(problem))
        {
            Fail(Lost(problem));
        }
    }

    private void Answer(byte[] frame)
    {
        answers++;
        Touch();
        TaskCompletionSource<byte[]>? answer;
        lock (gate)
        {
            waiting.Remove(BinaryPrimitives.ReadInt32BigEndian(frame), out answer);
        }

        answer?.TrySetResult(frame);
    }

    private static bool IsLoss(Exception problem) => problem is SocketException or ObjectDisposedException or IOException;

    private KafkaException Lost(Exception? problem) => IsRefusal(problem)
        ? new KafkaAuthenticationException(
            $"{Address} closed the TLS "
            + $"session{(options.Security?.Tls?.KeyStore is null ? "; it may require a client certificate" : "")}: "
            + $"{problem!.GetBaseException().Message}", problem)
        : new KafkaException(ErrorCode.NetworkException, $"the connection to {Address} was lost{(problem is null ? "" : ": " + problem.GetBaseException().Message)}{Hint}", problem);

    /// <summary>Since TLS 1.3 a client hears only after the handshake that its certificate was not accepted, or is missing: what it reads then is an alert.</summary>
    private bool IsRefusal(Exception? problem) =>
        answers == 0 && options.Security?.Tls is not null && problem is not null && !IsLoss(problem.GetBaseException());

    /// <summary>Listeners that want to be spoken to in another way say nothing that can be read, and close the connection.</summary>
    private string Hint =>
        answers == 0 && options.Security?.Tls is null ? "; its listener may require TLS"
        : answers == 1 && login is null ? "; its listener may require SASL authentication"
        : "";

    private void Fail(Exception failure, bool isClosed = false)
    {
        List<TaskCompletionSource<byte[]>> waiting;
        lock (gate)
        {
            if (this.failure is not null)
            {
                return;
            }

            Volatile.Write(ref this.failure, failure);
            waiting = [.. this.waiting.Values];
            this.waiting.Clear();
        }

        if (!isClosed)
        {
            ClientTrace.Lost(options.Log, failure.Message);

            // An isolated broker disconnects its clients, but would direct them back to itself.
            Selector?.Avoid(Address, isUnresponsive: true);
        }

        outgoing?.Writer.TryComplete();
        stream.Dispose();
        receiver.End();
        foreach (var answer in waiting)
        {
            answer.TrySetException(failure);
        }
    }

    /// <param name="Written">For a request without a response: receives an empty frame once the request is written.</param>
    private sealed record OutgoingRequest(ProtocolWriter Writer, TaskCompletionSource<byte[]>? Written);
}
