using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;

namespace ActorBroker.Mqtt.Coordination;

/// <summary>The coordinator's backlog of a session or a shared subscription, and its record.</summary>
/// <remarks>The record may be old, because the next coordinator matches the later messages again and applies the progress.</remarks>
internal abstract class IndexedBacklog
{
    private long[]? indexed;
    private bool hasRecord;
    private bool hasUnsavedDrops;

    /// <summary>Whether the ranges are in the owner's own record, as in release 0.5.0.</summary>
    private bool isInline;

    public OffsetBacklog Backlog { get; } = new();

    public bool IsEnded { get; set; }

    /// <summary>Gets an estimate of the record's size.</summary>
    public long RecordBytes => Backlog.IsEmpty ? 0 : 60 + (55L * Backlog.Ranges.Count);

    protected abstract string BacklogKey { get; }

    /// <summary>Returns whether a message is already in the backlog, or was dropped.</summary>
    public bool HasSeen(StreamOffset position) => position.IsBefore(indexed) || Backlog.Reaches(position);

    /// <summary>Stores the owner's progress.</summary>
    public abstract void SaveProgress();

    /// <summary>Notes a message for which the backlog has no room.</summary>
    public void Drop(StreamOffset position)
    {
        Array.Resize(ref indexed, Math.Max(indexed?.Length ?? 0, position.Stream + 1));
        indexed[position.Stream] = position.Offset + 1;
        hasUnsavedDrops = true;
    }

    /// <summary>Stores a backlog that has been full before it gets room. A new coordinator would fill that with dropped messages.</summary>
    public void SaveDrops(CoordinatorParts parts)
    {
        if (hasUnsavedDrops)
        {
            SaveBacklog(parts);
        }
    }

    public void SaveBacklog(CoordinatorParts parts)
    {
        if (IsEnded)
        {
            return;
        }

        hasUnsavedDrops = false;
        if (isInline || !parts.Context.IsUpgraded)
        {
            SaveProgress();
        }
        else
        {
            WriteRecord(parts.Writer.Changes);
        }
    }

    protected void LoadBacklog(EngineContext context, Dictionary<string, byte[]> stored, BacklogRange[]? inline)
    {
        var key = BacklogKey;
        var record = StateChanges.Decode(
            context, context.Options.SessionTopic, key, stored.GetValueOrDefault(key), MqttJson.Default.StoredBacklog, static _ => true);
        hasRecord = record is not null;
        isInline = inline is not null;
        indexed = record?.Indexed;
        Array.ForEach(inline ?? record?.Ranges ?? [], Backlog.Add);
    }

    /// <summary>Returns the ranges that the owner's next record must have. After an upgrade, it moves them to their own.</summary>
    protected BacklogRange[]? PrepareInlineRanges(CoordinatorParts parts)
    {
        if (isInline && parts.Context.IsUpgraded)
        {
            WriteRecord(parts.Writer.Changes);
            isInline = false;
            return null;
        }

        isInline = isInline || !parts.Context.IsUpgraded;
        return isInline && !Backlog.IsEmpty ? [.. Backlog.Ranges] : null;
    }

    protected void DeleteBacklog(StateChanges changes)
    {
        if (hasRecord)
        {
            changes.Delete(BacklogKey);
            hasRecord = false;
        }
    }

    private void WriteRecord(StateChanges changes)
    {
        if (Backlog.IsEmpty && indexed is null)
        {
            DeleteBacklog(changes);
            return;
        }

        changes.Put(BacklogKey, new([.. Backlog.Ranges], indexed), MqttJson.Default.StoredBacklog);
        hasRecord = true;
    }
}
