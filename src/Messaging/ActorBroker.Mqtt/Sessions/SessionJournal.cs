using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Wire;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>Sends a session's state to the coordinator. Changes that are made during an update share the next one.</summary>
internal sealed class SessionJournal(ClientSession session, long connection)
{
    private List<(long Version, TaskCompletionSource Done)>? waiters;
    private long version;
    private long urgent;
    private long sent;
    private bool hasSentEnd;
    private bool hasNewSubscriptions;
    private bool isUpdating;
    private UpdateSession? last;

    /// <summary>Gets the last version that is replicated.</summary>
    public long Stored { get; private set; }

    /// <summary>Gets whether the connection has lost the session, so that nothing more can be stored.</summary>
    public bool IsLost { get; private set; }

    /// <summary>Notes a change, and returns the version that includes it.</summary>
    /// <param name="isUrgent">Whether something waits for it. Otherwise, it is stored within half a second.</param>
    public long Touch(bool isUrgent)
    {
        urgent = isUrgent ? version + 1 : urgent;
        session.Wake();
        return ++version;
    }

    public void TouchSubscriptions()
    {
        hasNewSubscriptions = true;
        Touch(isUrgent: true);
    }

    /// <summary>Completes when all changes so far are stored, or the session is lost.</summary>
    public Task FlushAsync()
    {
        if (IsLost || Stored == version)
        {
            return Task.CompletedTask;
        }

        (waiters ??= []).Add((Touch(isUrgent: true), EngineContext.NewSignal()));
        return waiters[^1].Done.Task;
    }

    /// <summary>Starts an update if one is due. It must not be called while a record is being routed.</summary>
    public void Advance(bool includesLazy)
    {
        if (!isUpdating && !IsLost && !session.Connection.IsAborted && (includesLazy ? version : urgent) > Stored)
        {
            StartUpdate();
        }
    }

    /// <summary>Stores the connection's end with the last changes.</summary>
    public void End(ConnectionEnd end)
    {
        last = session.Connection.IsAborted ? null : Snapshot(end);
        Touch(isUrgent: true);
        Advance(includesLazy: true);
    }

    /// <summary>Handles the response to the update in progress.</summary>
    public void OnUpdated(ConnectionMessage response)
    {
        isUpdating = false;
        IsLost = response is not SessionUpdated { IsStored: true } || hasSentEnd;
        Stored = IsLost ? Stored : sent;
        if (IsLost)
        {
            session.Connection.Close(ReasonCode.SessionTakenOver, "another connection has taken over the session");
        }

        waiters?.RemoveAll(waiter => (IsLost || waiter.Version <= Stored) && waiter.Done.TrySetResult());
        session.Wake();
    }

    private UpdateSession Snapshot(ConnectionEnd? end)
    {
        var subscriptions = hasNewSubscriptions ? session.Subscriptions.Snapshot() : null;
        hasNewSubscriptions = false;
        return new(connection, session.ClientId, subscriptions, session.IsJournaled ? session.Progress() : null, end);
    }

    private void StartUpdate()
    {
        try
        {
            var update = last ?? Snapshot(null);
            sent = version;
            hasSentEnd = update.End is not null;
            isUpdating = true;
            if (!session.Services.Engine.TryUpdate(update, this))
            {
                session.Connection.Run(UpdateAsync(update));
            }
        }
        catch (Exception error)
        {
            session.Connection.Abort(error);
        }
    }

    private async Task UpdateAsync(UpdateSession update) => OnUpdated(await session.Services.Engine.CallAsync(update));
}
