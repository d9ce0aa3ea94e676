using System.Text;

namespace ActorBroker.QueueSimulation;

/// <summary>One leader epoch of a partition.</summary>
internal sealed class Term(int epoch, SimulatedNode? leader, long startOffset)
{
    public int Epoch => epoch;

    public SimulatedNode? Leader => leader;

    public long FirstOffset { get; } = startOffset;

    public long EndOffset { get; set; } = startOffset;

    public long HighWatermark { get; set; }

    /// <summary>Gets or sets when the latest append reaches the replica. Later ones must not overtake it.</summary>
    public long LastAppendMs { get; set; }

    /// <summary>Gets the actions that run once, when the high watermark or the leader's role changes.</summary>
    public HashSet<Action> Watchers { get; } = [];

    public void Notify()
    {
        var waiting = Watchers.ToList();
        Watchers.Clear();
        waiting.ForEach(watcher => watcher());
    }
}

/// <summary>A replicated log and its share state, which outlive their leaders.</summary>
internal sealed class SimulatedPartition(Timeline timeline, string topic, int number)
{
    private List<ShareProgressRange> ranges = [];
    private long progressStart;
    private byte[]? checkpoint;
    private int fencedBelow;

    public string Topic => topic;

    public int Number => number;

    public Guid Id { get; } = new(number, 1, 0, new byte[8]);

    public List<Term> Terms { get; } = [new(0, null, 0)];

    public List<(long End, byte[] Bytes)> Batches { get; } = [];

    /// <summary>Gets the batches that each replica has removed.</summary>
    public HashSet<(int Node, long End)> Cleaned { get; } = [];

    public long StartOffset { get; set; }

    public long CommittedEnd { get; private set; }

    /// <summary>The new leader may lack uncommitted batches, and its high watermark lags at first.</summary>
    public void Elect(SimulatedNode? leader)
    {
        while (Batches is [.., var last] && last.End > CommittedEnd && timeline.Chance(0.5))
        {
            Batches.RemoveAt(Batches.Count - 1);
        }

        var term = new Term(Terms.Count, leader, Batches.LastOrDefault().End) { HighWatermark = StartOffset };
        Terms.Add(term);
        timeline.Trace($"{topic}: epoch {term.Epoch} starts at {term.FirstOffset} on node {leader?.Id}");
        leader?.Process.After(timeline.Random.Next(100), () => Commit(term, term.FirstOffset));
    }

    public void Commit(Term term, long end)
    {
        if (term == Terms[^1])
        {
            term.HighWatermark = CommittedEnd = Math.Max(CommittedEnd, end);
            term.Notify();
        }
    }

    /// <summary>Merges a change as the share coordinator does, and returns false if a later leader has fenced this one.</summary>
    public bool TryApply(int epoch, ShareProgressState? change)
    {
        fencedBelow = Math.Max(fencedBelow, epoch);
        if (epoch == fencedBelow && change is not null)
        {
            progressStart = Math.Max(progressStart, change.StartOffset);
            checkpoint = change.Checkpoint.AsSpan().SequenceCompareTo(checkpoint) > 0 ? change.Checkpoint : checkpoint;
            ranges.AddRange(change.Ranges);
            if (timeline.IsTraced)
            {
                var changed = change.Ranges.Select(range => $"{range.First}-{range.Last}:{range.DeliveryCount}");
                timeline.Trace($"  {topic}: epoch {epoch} stores start {progressStart} {string.Join(' ', changed)}");
            }
        }

        return epoch == fencedBelow;
    }

    /// <summary>Removes the finished batches from a replica, if that knows the epoch of the stored progress.</summary>
    public void Clean(int node, int epoch, FinishedRecordsReader read)
    {
        if (epoch != fencedBelow)
        {
            return;
        }

        var finished = read(ReadProgress(), epoch);
        var candidates = Batches.Where(batch => batch.End > progressStart && batch.End <= Math.Min(finished.End, CommittedEnd));
        foreach (var (end, bytes) in candidates.Where(batch => !Cleaned.Contains((node, batch.End))))
        {
            var messages = MessageDecoder.Decode(bytes, 0, "");
            if (messages.TrueForAll(one => finished.Contains(one.Facts.Offset, Encoding.ASCII.GetBytes($"{one.Facts.Priority}"))))
            {
                Cleaned.Add((node, end));
            }
        }
    }

    public ShareProgressState ReadProgress()
    {
        ranges.RemoveAll(range => range.Last < progressStart);
        var cuts = ranges.SelectMany(range => (long[])[Math.Max(range.First, progressStart), range.Last + 1]).Distinct().Order().ToList();
        ranges =
        [
            .. from cut in cuts.Zip(cuts.Skip(1))
               let covering = ranges.FindAll(range => range.First <= cut.First && cut.First <= range.Last)
               where covering.Count > 0
               select covering.MaxBy(range => range.DeliveryCount) with { First = cut.First, Last = cut.Second - 1 },
        ];
        return new(progressStart, 0, [.. ranges]) { Checkpoint = checkpoint };
    }
}
