namespace ActorBroker.Client;

/// <summary>Long polls and group joins would hold up everything behind them on one connection, so they have their own.</summary>
internal enum ConnectionPurpose
{
    General,
    Fetch,
    Coordinator,
}

/// <summary>At most one connection per node and purpose; lost ones are opened again when next asked for, with growing pauses.</summary>
/// <param name="inTurn">Whether connections are opened and used by the thread that asks (<see cref="TurnSocket"/>).</param>
/// <param name="figures">Where connections and requests are counted; null for nowhere.</param>
internal sealed class ConnectionPool(ClientOptions options, bool inTurn = false, OwnFigures? figures = null) : IDisposable
{
    /// <summary>By host. Keys of several parts would have to be compiled in each process, before the first connection.</summary>
    private readonly Dictionary<string, List<Slot>> slots = [];
    private readonly CancellationTokenSource stopping = new();
    private readonly Lock gate = new();

    /// <inheritdoc cref="BrokerConnection.Selector"/>
    public BrokerSelector? Selector { get; init; }

    /// <summary>Gets the check for new connections; null if it is disabled.</summary>
    public ClusterCheck? Check { get; init; }

    /// <summary>Gets a token that is cancelled when the pool is disposed.</summary>
    public CancellationToken Stopping => stopping.Token;

    /// <summary>A connection that works, opened if needed.</summary>
    /// <exception cref="KafkaException">The node cannot be reached.</exception>
    public Task<BrokerConnection> GetAsync(BrokerAddress address, ConnectionPurpose purpose, CancellationToken cancellation)
    {
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(stopping.IsCancellationRequested, this);
            var slot = Find(address, purpose) ?? Add(address, purpose);
            if (slot.Opening is not { } opening || opening.IsFaulted || opening.IsCanceled || (opening.IsCompletedSuccessfully && !opening.Result.IsUsable))
            {
                slot.Opening = opening = OpenAsync(slot, address);
            }

            if (!opening.IsCompletedSuccessfully)
            {
                return IdentifyAsync(opening.WaitAsync(cancellation), address);
            }

            opening.Result.Identify(address);
            return opening;
        }
    }

    /// <summary>The connection if it is open now.</summary>
    public BrokerConnection? TryGet(BrokerAddress address, ConnectionPurpose purpose)
    {
        lock (gate)
        {
            if (Find(address, purpose)?.Opening is not { IsCompletedSuccessfully: true } opened || !opened.Result.IsUsable)
            {
                return null;
            }

            opened.Result.Identify(address);
            return opened.Result;
        }
    }

    /// <summary>Completes when the brokers have read all requests on the open connections.</summary>
    public Task DrainAsync(CancellationToken cancellation)
    {
        List<BrokerConnection> open;
        lock (gate)
        {
            open = [.. slots.Values.SelectMany(static ofHost => ofHost)
                .Where(static slot => slot.Opening is { IsCompletedSuccessfully: true, Result.IsUsable: true })
                .Select(static slot => slot.Opening!.Result)];
        }

        return Task.WhenAll(open.Select(connection => connection.DrainAsync(cancellation)));
    }

    /// <summary>Closes all connections, including those that are still opening.</summary>
    public void Dispose()
    {
        stopping.Cancel();
        CloseAll();
    }

    /// <summary>Closes all connections. Later calls open new connections.</summary>
    public void CloseAll()
    {
        List<Slot> closed;
        lock (gate)
        {
            closed = [.. slots.Values.SelectMany(static ofHost => ofHost)];
            slots.Clear();
        }

        foreach (var slot in closed)
        {
            if (slot.Opening is { IsCompletedSuccessfully: true } open)
            {
                open.Result.Dispose();
                continue;
            }

            _ = slot.Opening?.ContinueWith(
                static opened => opened.Result.Dispose(), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
        }
    }

    private Slot? Find(BrokerAddress address, ConnectionPurpose purpose)
    {
        if (slots.TryGetValue(address.Host, out var ofHost))
        {
            foreach (var slot in ofHost)
            {
                if (slot.Port == address.Port && slot.Purpose == purpose
                    && (slot.NodeId == address.NodeId || !Dialer.RoutesByNodeId(options)))
                {
                    return slot;
                }
            }
        }

        return null;
    }

    private Slot Add(BrokerAddress address, ConnectionPurpose purpose)
    {
        if (!slots.TryGetValue(address.Host, out var ofHost))
        {
            slots.Add(address.Host, ofHost = []);
        }

        var slot = new Slot(address.NodeId, address.Port, purpose);
        ofHost.Add(slot);
        return slot;
    }

    private static async Task<BrokerConnection> IdentifyAsync(Task<BrokerConnection> opening, BrokerAddress address)
    {
        var connection = await opening.ConfigureAwait(false);
        connection.Identify(address);
        return connection;
    }

    private async Task<BrokerConnection> OpenAsync(Slot slot, BrokerAddress address)
    {
        if (!inTurn)
        {
            await Task.Yield(); // Leave the caller's lock before anything that may take time.
        }

        if (slot.Failures > 0)
        {
            var waitMs = slot.NotBeforeTicks - Environment.TickCount64;
            if (waitMs > 0)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(waitMs), stopping.Token).ConfigureAwait(false);
            }
        }

        try
        {
            var connection = await BrokerConnection.OpenAsync(address, options, stopping.Token, inTurn, Check?.ExpectedAt(address))
                .ConfigureAwait(false);
            slot.Failures = 0;
            connection.Figures = figures;
            connection.Selector = Selector;
            figures?.CountConnection();
            if (options.LoggerFactory is not null)
            {
                ClientTrace.Connected(options.Log, address);
            }

            return connection;
        }
        catch (KafkaException problem)
        {
            slot.Failures++;
            var pauseMs = (long)options.ReconnectPause(slot.Failures).TotalMilliseconds;
            slot.NotBeforeTicks = Environment.TickCount64 + pauseMs;
            ClientTrace.Unreachable(options.Log, address, pauseMs, problem.Message);
            if (problem.InnerException is KafkaException { Error: Protocol.ErrorCode.RebootstrapRequired })
            {
                Check?.OnMismatch();
            }

            throw;
        }
    }

    private sealed class Slot(int nodeId, int port, ConnectionPurpose purpose)
    {
        public int NodeId => nodeId;

        public int Port => port;

        public ConnectionPurpose Purpose => purpose;

        public Task<BrokerConnection>? Opening { get; set; }

        public int Failures { get; set; }

        /// <summary>Milliseconds since the machine started.</summary>
        public long NotBeforeTicks { get; set; }
    }
}
