using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.State;

namespace ActorBroker.Mqtt.Coordination;

/// <summary>A session as the coordinator knows it.</summary>
internal sealed class CoordinatedSession(string clientId, StoredSession stored)
{
    public string ClientId => clientId;

    public StoredSession Stored { get; set; } = stored;

    public SessionHolder? Holder => Stored.Holder;

    public SessionProgress Progress { get; set; } = SessionProgress.None;

    public OffsetBacklog Backlog { get; } = new();

    /// <summary>Gets the shared messages that the holder has not taken.</summary>
    public List<SharedAssignment> Assigned { get; } = [];

    public long Assignments { get; set; }

    /// <summary>Gets or sets the number of shared messages in flight.</summary>
    public int SharedInFlight { get; set; }

    public bool HasProgressRecord { get; set; }

    public bool IsEnded { get; set; }

    /// <summary>Gets or sets the time at which the will is due or the session expires; null if no timer is set.</summary>
    public long? DueMs { get; set; }

    public void SaveDefinition(StateChanges changes)
    {
        // Offsets that the progress has passed would only make the record larger.
        var subscriptions = Stored.Subscriptions?.Select(one =>
            one.Since?.Index().All(since => since.Item <= Progress.Next?.ElementAtOrDefault(since.Index)) == true
                ? one with { Since = null }
                : one);
        changes.Put(StateKeys.Session + clientId, Stored with { Subscriptions = subscriptions?.ToArray() }, MqttJson.Default.StoredSession);
    }

    public void SaveProgress(StateChanges changes)
    {
        HasProgressRecord = true;
        changes.Put(
            StateKeys.Progress + clientId,
            new(Progress, Backlog.IsEmpty ? null : [.. Backlog.Ranges], Assigned is [] ? null : [.. Assigned], Assignments),
            MqttJson.Default.StoredProgress);
    }

    public void Adopt(SessionProgress progress)
    {
        (Progress, SharedInFlight) = (progress, progress.InFlight?.Count(static one => one.Group is not null) ?? 0);
        Assigned.RemoveAll(one => one.Number <= progress.LastAssignment);
        foreach (var (stream, offset) in Backlog.IsEmpty ? [] : (progress.Next ?? []).Index())
        {
            Backlog.TrimBelow(stream, offset);
        }
    }
}
