using ActorBroker.Services.Runtime.Listeners;

namespace ActorBroker.Amqp.Connections;

/// <summary>Gives an AMQP or STOMP connection its mailbox, its ticks and its <see cref="ConnectionLoop"/>.</summary>
internal sealed class ConnectionPump
{
    public const int TickMs = 500;

    private const int ReadBytes = 128 * 1024;

    private readonly ConnectionLoop loop;
    private readonly ConnectionMailbox mailbox;
    private readonly IPumpedConnection connection;
    private readonly TaskCompletionSource finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Action onTick;

    public ConnectionPump(ClientTransport transport, ConnectionMemory memory, Func<SerialMailbox, IPumpedConnection> create)
    {
        mailbox = new(EndTurn, error => connection!.Fail(error)) { ResumesAwaits = true };
        connection = create(mailbox);
        loop = new(transport, mailbox, connection, idleBytes: 0, ReadBytes) { Gate = new(() => memory.Input, () => mailbox.Post()) };
        onTick = () => connection.Tick(TickMs);
    }

    public Task Completion => finished.Task;

    /// <summary>Serves a client that has sent its protocol header, until the stream can be closed.</summary>
    /// <param name="closing">Closes the connection with an error for the client.</param>
    public async Task RunAsync(CancellationToken closing)
    {
        mailbox.Dispatch(connection.Start);
        using var registration = closing.Register(() => mailbox.Post(connection.OnExpired));
        await finished.Task.ConfigureAwait(false);
    }

    /// <summary>Advances the connection's timers by <see cref="TickMs"/>. An idle connection does so on the calling thread.</summary>
    public void Tick() => mailbox.Dispatch(onTick);

    private void EndTurn()
    {
        if (!connection.IsBusy)
        {
            loop.OfferWaitingInput();
        }

        do
        {
            connection.EndTurn();
        }
        while (loop.TryWrite());

        if (connection.IsFinished)
        {
            finished.TrySetResult();
        }
        else
        {
            loop.Read();
        }
    }
}
