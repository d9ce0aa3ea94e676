using ActorBroker.Model;
using ActorBroker.Model.Figures;

namespace ActorBroker.Server.Access;

/// <summary>Counts recent failures by client and reason, in bounded memory. Thread-safe.</summary>
/// <param name="windowMs">The time without a failure after which an entry is forgotten; 0 to record nothing.</param>
internal sealed class FailureTable(long windowMs, TimeProvider time)
{
    public const int MaxEntries = 200;

    private const int MinFailures = 3;
    private const int LogIntervalMs = 60_000;

    private readonly Lock gate = new();
    private readonly Dictionary<(string Kind, string Address, string? Principal, string Subject, string Code), Entry> entries = [];

    /// <summary>Returns the number of failures so far if a log line about them is due; otherwise 0.</summary>
    public long Add(FailingClient failure, FailureRule rule = default)
    {
        if (windowMs == 0)
        {
            return 0;
        }

        var key = (failure.Kind, failure.Address, failure.Principal, failure.Subject, failure.Code);
        var now = MonotonicTime.Of(time);
        lock (gate)
        {
            if (!entries.TryGetValue(key, out var entry) || now - entry.Last > windowMs)
            {
                MakeRoom(now);
                entries[key] = entry = new Entry(now, failure);
            }

            entry.Count++;
            entry.Last = now;
            entry.Latest = failure;
            entry.Rule = rule;
            if (now - entry.First < rule.MinDurationMs || (entry.Logged is { } logged && now - logged < LogIntervalMs))
            {
                return 0;
            }

            entry.Logged = now;
            return entry.Count;
        }
    }

    /// <summary>Returns the clients that keep failing, in the order of their first failures.</summary>
    public List<FailingClient> List()
    {
        var now = MonotonicTime.Of(time);
        List<(FailingClient Client, FailureRule Rule)> found;
        lock (gate)
        {
            found =
            [
                .. from entry in entries.Values
                   where now - entry.Last <= windowMs && entry.Last - entry.First >= entry.Rule.MinDurationMs
                   where entry.Count >= MinFailures || entry.Rule.IsSilent
                   orderby now - entry.First descending
                   select (entry.Latest with { Count = entry.Count, QuietMs = now - entry.Last }, entry.Rule),
            ];
        }

        return [.. found.Select(static one => one.Rule.Recheck is { } recheck ? recheck(one.Client) : one.Client).OfType<FailingClient>()];
    }

    /// <summary>A flood of different failures replaces its own entries, and not those that repeat.</summary>
    private void MakeRoom(MonotonicTime now)
    {
        if (entries.Count >= MaxEntries)
        {
            entries.Remove(entries.MinBy(entry => now - entry.Value.Last > windowMs ? 0 : entry.Value.Count).Key);
        }
    }

    private sealed class Entry(MonotonicTime first, FailingClient latest)
    {
        public MonotonicTime First => first;

        public MonotonicTime Last { get; set; }

        public MonotonicTime? Logged { get; set; }

        public long Count { get; set; }

        public FailingClient Latest { get; set; } = latest;

        public FailureRule Rule { get; set; }
    }
}

/// <summary>Decides when failures are worth a report.</summary>
/// <param name="IsSilent">Whether the client cannot notice the failure, so that a single one is reported.</param>
/// <param name="MinDurationMs">How long the failures must continue, for those that are normal for a moment.</param>
/// <param name="Recheck">Completes a failure for a report, or returns null if its cause is gone.</param>
internal readonly record struct FailureRule(
    bool IsSilent = false, int MinDurationMs = 0, Func<FailingClient, FailingClient?>? Recheck = null);
