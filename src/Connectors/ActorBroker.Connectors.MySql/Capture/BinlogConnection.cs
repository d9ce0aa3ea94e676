using System.Text;
using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.History;
using ActorBroker.Connectors.MySql.Wire;
using static ActorBroker.Connectors.MySql.Wire.PacketChannel;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>A connection on which the server sends its binlog.</summary>
internal sealed class BinlogConnection : IDisposable
{
    private const byte DumpCommand = 0x12, DumpGtidCommand = 0x1E;
    private const int StopsAtEnd = 1, SendsStatements = 2, UsesGtids = 4;

    private readonly MySqlSession session;
    private readonly CancellationTokenSource silence;
    private readonly CancellationToken cancellation;
    private readonly TimeSpan timeout;
    private bool hasFoundFile;
    private bool isFlowing;

    private BinlogConnection(MySqlSession session, TimeSpan timeout, CancellationToken cancellation) =>
        (this.session, this.timeout, this.cancellation, silence) =
            (session, timeout, cancellation, CancellationTokenSource.CreateLinkedTokenSource(cancellation));

    public BinlogFramer Framer { get; } = new();

    /// <summary>Gets whether a connection that does not follow the binlog has reached its end.</summary>
    public bool IsAtEnd { get; private set; }

    /// <param name="follows">Whether to wait for new events. Otherwise, the connection has no server id, and displaces no replica.</param>
    public static async Task<BinlogConnection> OpenAsync(
        CaptureScope scope, BinlogPosition start, bool follows, CancellationToken cancellation)
    {
        var (settings, server) = (scope.Settings, scope.Server);
        var session = await MySqlSession.OpenAsync(settings.CreateEndpoint(), cancellation);
        var connection = new BinlogConnection(session, settings.Options.SilenceTimeout, cancellation);
        try
        {
            if (await session.ScalarAsync($"SELECT @@global.{server.IdentityVariable}") != server.Identity)
            {
                throw new IOException("Another server has taken the address.");
            }

            var heartbeatNs = (long)Math.Min(500, settings.Options.SilenceTimeout.TotalMilliseconds / 4) * 1_000_000;
            await session.QueryAsync(
                "SET @master_binlog_checksum = @@global.binlog_checksum, @source_binlog_checksum = @@global.binlog_checksum, "
                + $"@master_heartbeat_period = {heartbeatNs}, @source_heartbeat_period = {heartbeatNs}, @mariadb_slave_capability = 4, "
                + "net_write_timeout = 600" + (server.IsMariaDb && start.Set is { } state ? $", @slave_connect_state = '{state}'" : ""));

            // From 11.4 on, MariaDB's positions can only be computed if no event is left out.
            var flags = (follows ? 0 : StopsAtEnd) | (server.IsMariaDb && (server.Version.Major >= 11 || settings.Options.IncludesQuery
                || scope.WantsStatements) ? SendsStatements : 0);
            var id = Bytes(follows ? settings.ServerId : 0, 4);
            await session.Channel.SendCommandAsync(
                start.Set is not { } gtids
                    ? [DumpCommand, .. Bytes(start.Offset, 4), .. Bytes(flags, 2), .. id, .. Encoding.UTF8.GetBytes(start.File)]
                : server.IsMariaDb ? [DumpCommand, .. Bytes(4, 4), .. Bytes(flags, 2), .. id]
                : [DumpGtidCommand, .. Bytes(flags | UsesGtids, 2), .. id, .. Bytes(0, 4), .. Bytes(4, 8), .. Sized(gtids.Encode())],
                cancellation);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }

        static byte[] Sized(byte[] bytes) => [.. Bytes(bytes.Length, 4), .. bytes];
    }

    /// <summary>Returns a received event, which is valid until the next call.</summary>
    public bool TryRead(out BinlogEvent next)
    {
        while (!Framer.TryUnpack(out next))
        {
            if (IsAtEnd || !session.Channel.TryRead(out var packet) || (IsAtEnd = IsEnd(packet.Span)))
            {
                return false;
            }

            if (Framer.TryFrame(packet[Math.Min(1, packet.Length)..], out next))
            {
                break;
            }
        }

        hasFoundFile |= next.Type != BinlogEventType.Rotate;
        isFlowing |= !next.IsControl || next.Type is BinlogEventType.Heartbeat or BinlogEventType.HeartbeatV2;
        return true;
    }

    /// <summary>Returns the next event, or null at the end of the binlog.</summary>
    public async ValueTask<BinlogEvent?> ReadAsync()
    {
        BinlogEvent next;
        while (!TryRead(out next))
        {
            if (IsAtEnd)
            {
                return null;
            }

            await FillAsync();
        }

        return next;
    }

    /// <summary>Waits for more data. There is no timeout while the server searches for the position, which can take minutes.</summary>
    public async Task FillAsync()
    {
        if (IsAtEnd)
        {
            throw new EndOfStreamException("The server ended the binlog stream.");
        }

        silence.CancelAfter(isFlowing ? timeout : Timeout.InfiniteTimeSpan);
        try
        {
            await session.Channel.FillAsync(silence.Token);
            silence.CancelAfter(Timeout.InfiniteTimeSpan);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new TimeoutException("The server sent nothing within connect.keep.alive.interval.ms.");
        }
    }

    public void Dispose()
    {
        session.Dispose();
        Framer.Dispose();
        silence.Dispose();
    }

    private bool IsEnd(ReadOnlySpan<byte> packet)
    {
        try
        {
            return MySqlSession.IsEnd(packet);
        }
        catch (MySqlServerException error) when (error.Number is MySqlErrorNumber.BinlogUnreadable or MySqlErrorNumber.DuplicateServerId)
        {
            if (error.Message.Contains("same server_", StringComparison.Ordinal))
            {
                throw new Connect.PluginSettingsException(
                    "database.server.id", "Another replica or connector has this id. Use a unique id.");
            }

            throw hasFoundFile
                ? new BinlogException($"The server failed to read its binlog: {error.Message}", error)
                : new BinlogException($"The position is no longer available on the server, so changes are missing: {error.Message}", error)
                {
                    IsPositionLost = true,
                };
        }
    }
}
