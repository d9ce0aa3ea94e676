using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;
using ActorBroker.Services.Runtime;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>A share's requests to the engine's actor. It runs in the share, and <see cref="ShareLink"/> is its other end.</summary>
/// <param name="shares">The number of shares that divide the node's limits.</param>
internal sealed class EngineClient(EngineParts engine, ShareLink link, SerialMailbox mailbox, int shares)
{
    private const int MaxNodePendingBytes = 128 << 20;

    private List<SessionWrite>? writes;

    /// <summary>Gets or sets the size of the share's messages that are not yet stored.</summary>
    public long PendingBytes { get; set; }

    public bool IsFull => PendingBytes * shares >= Math.Min(MaxNodePendingBytes, engine.Context.Memory.SharedBytes / 4);

    /// <inheritdoc cref="CoordinatorClient.CallAsync"/>
    public Task<ConnectionMessage> CallAsync(ConnectionMessage request) => engine.Mailbox.AskAsync(mailbox, () => link.CallAsync(request));

    /// <summary>Starts an update if it needs no message to the engine's actor. Otherwise, the caller must use a call.</summary>
    public bool TryUpdate(UpdateSession update, SessionJournal journal)
    {
        if (!link.IsInEngine || update is not { End: null, Subscriptions: null })
        {
            return false;
        }

        link.Update(update, journal);
        return true;
    }

    /// <summary>Ends a connection's claim after its unanswered request. The stored session stays as it is.</summary>
    public void Release(long connection, string clientId, ConnectionEnd end) =>
        engine.Mailbox.Post(() => link.Release(new(connection, clientId, null, null, end)));

    public Task<CopyLocation> LocateAsync(StreamOffset position) =>
        engine.Mailbox.AskAsync(mailbox, () => engine.Coordinator.LocateAsync(position));

    /// <inheritdoc cref="MessageTail.SyncAsync"/>
    public Task<long[]> SyncAsync() => engine.Mailbox.AskAsync(mailbox, engine.Store.Tail.SyncAsync);

    /// <inheritdoc cref="ShareLink.PrepareAsync"/>
    public Task<List<WriteIntent?>> PrepareAsync(List<(SessionWrite Write, WriteIntent? Earlier)> requests) =>
        engine.Mailbox.AskAsync(mailbox, () => link.PrepareAsync(requests));

    /// <summary>Hands a write to the engine at the end of the turn.</summary>
    public void Write(SessionWrite write) => (writes ??= []).Add(write);

    public void EndTurn()
    {
        if (writes is { } batch)
        {
            writes = null;
            engine.Mailbox.Post(() => link.Write(batch));
        }
    }
}
