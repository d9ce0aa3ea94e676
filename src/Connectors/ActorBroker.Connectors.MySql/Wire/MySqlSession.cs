using System.Net;
using System.Net.Sockets;
using System.Text;

namespace ActorBroker.Connectors.MySql.Wire;

/// <summary>A connection that runs text queries. Rows are not decoded, so a snapshot converts each value only once.</summary>
internal sealed class MySqlSession : IDisposable
{
    private const byte QueryCommand = 3;
    private const int KeepAliveSeconds = 5;

    private readonly Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly CancellationToken cancellation;

    private MySqlSession(CancellationToken cancellation) => this.cancellation = cancellation;

    public PacketChannel Channel { get; } = new(Stream.Null);

    public static async Task<MySqlSession> OpenAsync(MySqlEndpoint endpoint, CancellationToken cancellation)
    {
        var session = new MySqlSession(cancellation);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(endpoint.ConnectTimeout);
        try
        {
            await session.ConnectAsync(endpoint, timeout.Token);
            return session;
        }
        catch (Exception error)
        {
            session.Dispose();
            if (error is OperationCanceledException && !cancellation.IsCancellationRequested)
            {
                throw new TimeoutException("The server did not accept the connection within connect.timeout.ms.");
            }

            throw;
        }
    }

    public static string Quote(string name) => $"`{name.Replace("`", "``")}`";

    /// <summary>Returns a string literal that needs no escaping in any SQL mode.</summary>
    public static string Literal(string text) => $"_utf8mb4 X'{Convert.ToHexString(Encoding.UTF8.GetBytes(text))}'";

    /// <summary>Returns whether a packet ends a result, and throws if it is an error.</summary>
    public static bool IsEnd(ReadOnlySpan<byte> packet)
    {
        MySqlServerException.ThrowIfError(packet);
        return packet is [0xFE, ..] && packet.Length < 9;
    }

    /// <summary>Sends a query and returns the names of its columns. The caller reads the rows from <see cref="Channel"/>.</summary>
    public async Task<string[]> StartQueryAsync(string sql)
    {
        await Channel.SendCommandAsync([QueryCommand, .. Encoding.UTF8.GetBytes(sql)], cancellation);
        var first = await Channel.ReadAsync(cancellation);
        MySqlServerException.ThrowIfError(first.Span);
        List<string> names = [];
        if (first.Span is not [0, ..])
        {
            while (await Channel.ReadAsync(cancellation) is var column && !IsEnd(column.Span))
            {
                names.Add(names.Count < ushort.MaxValue ? NameOf(column.Span) : throw new InvalidDataException("Too many columns."));
            }
        }

        return [.. names];
    }

    /// <summary>Runs a statement whose result is small.</summary>
    public async Task<List<string?[]>> QueryAsync(string sql)
    {
        var columns = (await StartQueryAsync(sql)).Length;
        List<string?[]> rows = [];
        while (columns > 0 && await Channel.ReadAsync(cancellation) is var row && !IsEnd(row.Span))
        {
            rows.Add(ToText(row.Span, columns));
        }

        return rows;
    }

    public async Task<string?> ScalarAsync(string sql) => await QueryAsync(sql) is [[var value, ..], ..] ? value : null;

    /// <summary>Closes the connection, which ends its transaction and its locks. Any thread may call it.</summary>
    public void Abort() => socket.Dispose();

    public void Dispose()
    {
        Abort();
        Channel.Dispose();
    }

    private static string NameOf(ReadOnlySpan<byte> definition)
    {
        var cursor = new PacketCursor(definition);
        for (var skipped = 0; skipped < 4; skipped++)
        {
            cursor.PackedBytes();
        }

        return Encoding.UTF8.GetString(cursor.PackedBytes());
    }

    private static string?[] ToText(ReadOnlySpan<byte> row, int columns)
    {
        var cursor = new PacketCursor(row);
        var cells = new string?[columns];
        for (var index = 0; index < columns; index++)
        {
            cells[index] = cursor.TryCell(out var text) ? Encoding.UTF8.GetString(text) : null;
        }

        return cells;
    }

    private async Task ConnectAsync(MySqlEndpoint endpoint, CancellationToken timeout)
    {
        IPAddress[] resolved = IPAddress.TryParse(endpoint.Host, out var literal)
            ? [literal]
            : await Dns.GetHostAddressesAsync(endpoint.Host, timeout);
        var allowed = Array.FindAll(resolved, address => endpoint.Guard.Check(address) is null);
        if (allowed is [] && resolved is [var first, ..])
        {
            throw new UnauthorizedAccessException($"The address {first} is not allowed: {endpoint.Guard.Check(first)}.");
        }

        await socket.ConnectAsync(allowed, endpoint.Port, timeout);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveSeconds);
        Channel.Stream = new NetworkStream(socket);
        await new MySqlHandshake(Channel, endpoint, timeout).RunAsync();
    }
}
