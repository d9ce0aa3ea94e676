using ActorBroker.Connectors.Postgres.Catalog;
using ActorBroker.Connectors.Postgres.Settings;
using Npgsql;
using Npgsql.Replication;
using Npgsql.Replication.Internal;
using Npgsql.Replication.PgOutput;

namespace ActorBroker.Connectors.Postgres.Capture;

/// <summary>
/// Receives whole pgoutput messages. It uses Npgsql's interface for decoding plug-ins, because the built-in decoder awaits
/// each column and cannot read a message twice.
/// </summary>
internal sealed class WalStream(CdcSettings settings, CancellationToken cancellationToken) : IAsyncDisposable
{
    private static readonly TimeSpan MaxStatusInterval = TimeSpan.FromSeconds(1);

    private readonly LogicalReplicationConnection connection = new(PgConnectionString.Build(settings));
    private readonly CancellationTokenSource stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
    private readonly byte[] buffer = new byte[64 * 1024];
    private IAsyncEnumerator<XLogDataMessage>? messages;
    private Task? pending;
    private volatile bool hasHeader;

    /// <summary>Gets the message, which is valid until the next <see cref="TryRead"/>.</summary>
    public Memory<byte> Message { get; private set; }

    public long MessageLsn { get; private set; }

    public async Task StartAsync(long lsn)
    {
        var options = settings.Options;
        connection.WalReceiverStatusInterval = options.StatusInterval < MaxStatusInterval ? options.StatusInterval : MaxStatusInterval;
        await connection.Open(stopping.Token);

        // Npgsql escapes the arguments as literals, but does not quote the identifiers.
        var slot = new PgOutputReplicationSlot(PgSession.Quote(options.SlotName));
        var arguments = new Dictionary<string, string?>
        {
            ["proto_version"] = "1",
            ["publication_names"] = PgSession.Quote(options.PublicationName),
        };
        if (connection.PostgreSqlVersion.Major >= 14)
        {
            arguments["messages"] = "true";
        }

        messages = connection.StartLogicalReplication(slot, stopping.Token, new((ulong)lsn), arguments).GetAsyncEnumerator();
        settings.Logger.StreamingChanges(options.SlotName, PgSlot.FormatLsn(lsn));
    }

    /// <summary>Moves to the next message if it has arrived.</summary>
    public bool TryRead()
    {
        var read = pending ??= ReceiveAsync();
        if (!read.IsCompleted)
        {
            return false;
        }

        (pending, hasHeader) = (null, false);
        read.GetAwaiter().GetResult();
        return true;
    }

    /// <summary>After an unsuccessful <see cref="TryRead"/>, waits for a message.</summary>
    /// <returns>The server's position if no message arrives, or else null.</returns>
    public async Task<long?> WaitAsync(TimeSpan timeout)
    {
        // Npgsql exposes keepalives only through this LSN. It is read first, because messages also raise it.
        var received = (long)(ulong)connection.LastReceivedLsn;
        await pending!.WaitAsync(timeout, settings.Context.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return hasHeader || pending.IsCompleted ? null : received;
    }

    public void Confirm(long lsn) => connection.SetReplicationStatus(new((ulong)lsn));

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await (pending ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await connection.DisposeAsync();
        stopping.Dispose();
    }

    private async Task ReceiveAsync()
    {
        try
        {
            if (!await messages!.MoveNextAsync())
            {
                throw new EndOfStreamException("The server ended the replication stream.");
            }

            hasHeader = true;
            var data = messages.Current.Data;
            var length = (int)data.Length;
            MessageLsn = (long)(ulong)messages.Current.WalStart;
            Message = length <= buffer.Length ? buffer.AsMemory(0, length) : new byte[length];
            await data.ReadExactlyAsync(Message, stopping.Token);
        }
        catch (Exception error) when (error is not (PostgresException or OutOfMemoryException))
        {
            // Npgsql throws arbitrary exceptions if the server shuts down, or if a status update finds the connection dead.
            stopping.Token.ThrowIfCancellationRequested();
            throw new IOException("The replication stream was interrupted.", error);
        }
    }
}
