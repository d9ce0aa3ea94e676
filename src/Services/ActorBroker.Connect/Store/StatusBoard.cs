using System.Text.Json.Nodes;
using ActorBroker.Connect.State;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Connect.Store;

/// <summary>The statuses and active topics of all workers, and this worker's unwritten changes. This class is thread-safe.</summary>
/// <param name="isShared">Whether the changes are written to a status topic.</param>
internal sealed class StatusBoard(string workerId, bool isShared)
{
    private const string TopicPrefix = "status-topic-";
    private const string TopicSeparator = ":connector-";

    private readonly Lock gate = new();
    private readonly Dictionary<UnitId, UnitStatus> stored = [];
    private readonly Dictionary<UnitId, UnitStatus> owned = [];
    private readonly HashSet<(string Connector, string Topic)> topics = [];
    private readonly Dictionary<string, string?> unwritten = [];

    public string WorkerId => workerId;

    public ChangeSignal Changed { get; } = new();

    public KeyValuePair<string, string?>[] GetUnwritten()
    {
        lock (gate)
        {
            return [.. unwritten];
        }
    }

    public Dictionary<UnitId, UnitStatus> StatusesOf(string connector)
    {
        lock (gate)
        {
            return owned.Concat(stored).Where(entry => entry.Key.Connector == connector).DistinctBy(static entry => entry.Key)
                .ToDictionary();
        }
    }

    public string[] TopicsOf(string connector)
    {
        lock (gate)
        {
            return [.. topics.Where(used => used.Connector == connector).Select(static used => used.Topic).Order(StringComparer.Ordinal)];
        }
    }

    /// <summary>Sets the status of a unit that runs on this worker.</summary>
    public void Report(UnitId unit, UnitStatus status)
    {
        lock (gate)
        {
            if (owned.GetValueOrDefault(unit) != status)
            {
                owned[unit] = status;
                Write(unit.StatusKey, status.Format());
            }
        }
    }

    /// <summary>Records that a unit has left this worker, unless another worker has already reported it.</summary>
    public void Release(UnitId unit, bool stillExists)
    {
        lock (gate)
        {
            owned.Remove(unit);
            if (stillExists && stored.GetValueOrDefault(unit)?.HaltedAt is not null)
            {
                return; // The next owner must see the permanent failure.
            }

            unwritten.Remove(unit.StatusKey);
            if (!stillExists || stored.GetValueOrDefault(unit)?.WorkerId == workerId)
            {
                Write(unit.StatusKey, stillExists ? new UnitStatus(UnitStatus.Unassigned, workerId).Format() : null);
            }
        }
    }

    /// <summary>Clears the statuses that this worker left behind when it was killed.</summary>
    public void ReleaseStale()
    {
        lock (gate)
        {
            foreach (var (unit, _) in stored.Where(entry => entry.Value.WorkerId == workerId && entry.Value.HaltedAt is null).ToList())
            {
                Release(unit, stillExists: false);
            }
        }
    }

    /// <summary>Clears the statuses of removed units that no live worker will clear. A wrong guess is corrected by the owner.</summary>
    public void ReleaseOrphans(IReadOnlyList<string> liveWorkers, Func<UnitId, bool> exists)
    {
        lock (gate)
        {
            var idle = stored.Where(entry =>
                entry.Value is { State: UnitStatus.Unassigned } or { HaltedAt: not null } || !liveWorkers.Contains(entry.Value.WorkerId));
            foreach (var (unit, _) in idle.Where(entry => !owned.ContainsKey(entry.Key) && !exists(entry.Key)).ToList())
            {
                Release(unit, stillExists: false);
            }
        }
    }

    public void AddTopic(UnitId task, string topic, DateTimeOffset now)
    {
        lock (gate)
        {
            if (!topics.Contains((task.Connector, topic)))
            {
                var used = new JsonObject
                {
                    ["name"] = topic,
                    ["connector"] = task.Connector,
                    ["task"] = task.Task,
                    ["discoverTimestamp"] = now.ToUnixTimeMilliseconds(),
                };
                Write(TopicKey(task.Connector, topic), ConfigRecord.Format(new JsonObject { ["topic"] = used }));
            }
        }
    }

    public void ResetTopics(string connector)
    {
        lock (gate)
        {
            Array.ForEach(TopicsOf(connector), topic => Write(TopicKey(connector, topic), null));
        }
    }

    public void MarkWritten(string key, string? value)
    {
        lock (gate)
        {
            if (unwritten.GetValueOrDefault(key) == value)
            {
                unwritten.Remove(key);
            }
        }
    }

    /// <summary>Applies a record of the status topic. A former owner's late record is answered with the current status.</summary>
    public void Replay(string key, string? value)
    {
        lock (gate)
        {
            Apply(key, value);
            if (UnitId.FromStatusKey(key) is { } unit && owned.TryGetValue(unit, out var status)
                && stored.GetValueOrDefault(unit)?.WorkerId != workerId)
            {
                Write(key, status.Format());
            }
        }
    }

    private static string TopicKey(string connector, string topic) => TopicPrefix + topic + TopicSeparator + connector;

    private void Write(string key, string? value)
    {
        Apply(key, value);
        if (isShared)
        {
            unwritten[key] = value;
            Changed.Raise();
        }
    }

    private void Apply(string key, string? value)
    {
        if (UnitId.FromStatusKey(key) is { } unit)
        {
            stored.Remove(unit);
            if (UnitStatus.Parse(value) is { } status)
            {
                stored[unit] = status;
            }
        }
        else if (key.StartsWith(TopicPrefix, StringComparison.Ordinal)
            && key[TopicPrefix.Length..].Split(TopicSeparator, 2) is [var topic, var connector])
        {
            _ = value is null ? topics.Remove((connector, topic)) : topics.Add((connector, topic));
        }
    }
}
