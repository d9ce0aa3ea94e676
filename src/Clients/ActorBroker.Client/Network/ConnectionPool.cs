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
    /// <summary>Leaves a caller enough time between getting a connection and sending its request.</summary>
    private const int MinIdleMs = 1000;

    /// <summary>By host. Keys of several parts would have to be compiled in each process, before the first connection.</summary>
    private readonly Dictionary<string, List<Slot>> slots = [];
    private readonly CancellationTokenSource stopping = new();
    private readonly Lock gate = new();

    /// <summary>0 for no limit. The requests of a synchronous client are not tracked, and it does not live long.</summary>
    private readonly int maxIdleMs = inTurn || options.ConnectionsMaxIdleMs <= 0 ? 0 : Math.Max(MinIdleMs, options.ConnectionsMaxIdleMs);
    private bool isSweeping;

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
            if (slot.Opening is not { } opening || opening.IsFaulted || opening.IsCanceled || (opening.IsCompletedSuccessfully && !TryUse(opening.Result)))
            {
                slot.Opening = opening = OpenAsync(slot, address);
                if (maxIdleMs > 0 && !isSweeping)
                {
                    isSweeping = true;
                    _ = CloseIdleAsync();
                }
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
            if (Find(address, purpose)?.Opening is not { IsCompletedSuccessfully: true } opened || !TryUse(opened.Result))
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

    /// <summary>Reserves a connection for a request. The sweep can be late, for example after the machine was suspended.</summary>
    private bool TryUse(BrokerConnection connection)
    {
        if (maxIdleMs > 0 && connection.IdleMs() >= maxIdleMs)
        {
            connection.CloseAsIdle();
        }

        connection.Touch();
        return connection.IsUsable;
    }

    /// <summary>Runs while any connection is open. A sweep holds the pool's lock, so it cannot race with <see cref="TryUse"/>.</summary>
    private async Task CloseIdleAsync()
    {
        for (int? waitMs = maxIdleMs; waitMs is { } ms; waitMs = Sweep())
        {
            await Task.Delay(ms, stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Closes the idle connections, and returns the milliseconds until the next one can be idle; null if none is open.</summary>
    private int? Sweep()
    {
        lock (gate)
        {
            int? waitMs = null;
            foreach (var opening in slots.Values.SelectMany(static ofHost => ofHost).Select(static slot => slot.Opening).ToList())
            {
                var isOpening = opening is { IsCompleted: false };
                var open = opening is { IsCompletedSuccessfully: true, Result.IsUsable: true } ? opening.Result : null;
                var leftMs = maxIdleMs - (open?.IdleMs() ?? 0);
                if (leftMs <= 0)
                {
                    open!.CloseAsIdle();
                }
                else if (open is not null || isOpening)
                {
                    waitMs = (int)Math.Min(leftMs, waitMs ?? maxIdleMs);
                }
            }

            isSweeping = waitMs is not null && !stopping.IsCancellationRequested;
            return isSweeping ? waitMs : null;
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
