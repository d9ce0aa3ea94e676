using System.Diagnostics;
using ActorBroker.Model.Metrics;

namespace ActorBroker.Replicas.Partitions;

/// <summary>
/// Where the time of a fail-over goes on this node, from the moment at which it has applied the image in which a broker is fenced and others lead. What comes before,
/// until the controller has committed that, the controller tells. One fail-over at a time: what comes meanwhile counts as part of it. Any thread.
/// </summary>
public sealed class FailoverTimeline
{
    private volatile Steps? open;

    /// <summary>Until a client first heard of the new leaders here.</summary>
    internal Durations UntilTold { get; } = new();

    /// <summary>Until the first append to a partition that the node took over.</summary>
    internal Durations UntilAppended { get; } = new();

    /// <summary>A client is told who leads: by metadata, or in the refusal of its request (KIP-951).</summary>
    public void NoteClientTold()
    {
        if (open is { } steps && Interlocked.CompareExchange(ref steps.Told, Stopwatch.GetTimestamp(), 0) == 0)
        {
            UntilTold.Add(steps.Applied, steps.Told);
        }
    }

    /// <summary>The image is applied.</summary>
    internal void Begin() => open = new Steps(Stopwatch.GetTimestamp());

    internal void NoteTakeover()
    {
        if (open is { } steps)
        {
            Interlocked.Increment(ref steps.Partitions);
            Volatile.Write(ref steps.LastLed, Stopwatch.GetTimestamp());
        }
    }

    /// <summary>A partition that the node has taken over has its first append.</summary>
    internal void NoteAppend()
    {
        if (open is { } steps && Interlocked.CompareExchange(ref steps.Appended, Stopwatch.GetTimestamp(), 0) == 0)
        {
            UntilAppended.Add(steps.Applied, steps.Appended);
        }
    }

    /// <summary>Ends the one that is under way.</summary>
    /// <returns>Its steps, for people.</returns>
    internal string End()
    {
        var steps = open!;
        open = null;
        var led = steps.Partitions == 0 ? "this node took over no partition" : $"this node led {steps.Partitions} more partition(s) {After(steps.LastLed)}, "
            + (steps.Appended == 0 ? "which have had no appends yet" : $"the first append to them came {After(steps.Appended)}");
        return $"{led}; "
            + $"{(steps.Told == 0 ? "no client has requested the new leaders from this node" : $"the first client was notified {After(steps.Told)}")}";

        string After(long at) => $"after {Stopwatch.GetElapsedTime(steps.Applied, at).TotalMilliseconds:0} ms";
    }

    /// <summary>Moments as <see cref="Stopwatch.GetTimestamp"/> has them; 0 for what has not happened.</summary>
    private sealed class Steps(long applied)
    {
        public long LastLed;
        public long Appended;
        public long Told;
        public int Partitions;

        public long Applied => applied;
    }
}
