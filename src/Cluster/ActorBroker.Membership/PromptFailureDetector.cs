using ActorBroker.Engine.Remoting;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorBroker.Membership;

/// <summary>
/// Says of one member whether it is there (<c>akka.cluster.failure-detector.implementation-class</c>).
/// <list type="bullet">
/// <item>One whose process has ended, as <see cref="MarkEnded"/> was told, is not, until it is heard again. The leader removes a member that is down only when it is unreachable too, so
/// that downing alone would wait for the silence.</item>
/// <item>One that is not heard is not after <c>acceptable-heartbeat-pause</c>, or after twice the longest pause of late, where a busy machine makes pauses.</item>
/// <item>Where this process itself is held up of late, silence must last four times as long as that besides (<see cref="OwnPauses"/>).</item>
/// <item>One that starts may be slow to answer, since it compiles first, and with it all the others that start on the same machine: until it answered once, silence must last longer.</item>
/// <item>So it must until this node itself serves (<see cref="OwnStart"/>).</item>
/// <item>Between heartbeat responses, the member's <see cref="PeerContact"/> counts as one.</item>
/// </list>
/// </summary>
public sealed class PromptFailureDetector : FailureDetector
{
    /// <summary>The first heartbeat is made up by who watches, so that one that never answers is missed.</summary>
    private const int FirstAnswer = 2;

    private static readonly TimeSpan PauseAtStart = TimeSpan.FromSeconds(10);

    /// <summary>Heartbeats that come so soon after the end of the process were on their way before it.</summary>
    private static readonly TimeSpan LateHeartbeats = TimeSpan.FromMilliseconds(300);

    /// <summary>However busy the machine is.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(10);

    /// <summary>Pauses count for one to two of these.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(15);

    /// <summary>A contact shows only that the connections work, so the member's actors must still respond within this time.</summary>
    private static readonly TimeSpan MaxTimeWithoutResponse = SlowedTicks.Interval + TimeSpan.FromSeconds(2);

    internal static readonly OwnPauses OfThisProcess = new(TimeProvider.System);

    /// <summary>The registry does not expose its detectors, so one reveals itself here when it is queried.</summary>
    [ThreadStatic]
    private static WeakReference<PromptFailureDetector?>? queried;

    /// <summary>A detector is not told whose it is, and only its registry finds it by address: while this is set, a heartbeat on this thread is the mark.</summary>
    [ThreadStatic]
    private static bool isMarking;

    private readonly Lock gate = new();
    private readonly TimeSpan acceptablePause;
    private readonly TimeProvider time;
    private readonly OwnPauses ownPauses;
    private readonly Func<bool> isStarting;
    private int heartbeats;
    private long heardAt;
    private long periodBegan;
    private TimeSpan longestBefore;
    private TimeSpan longest;
    private bool hasEnded;
    private long endedAt;
    private PeerContact? contact;
    private long contactAt;

    /// <summary>As Akka.NET makes it.</summary>
    /// <param name="config">The section <c>failure-detector</c>.</param>
    public PromptFailureDetector(Config config, EventStream events)
        : this(config.GetTimeSpan("acceptable-heartbeat-pause"), TimeProvider.System, OfThisProcess, () => OwnStart.IsUnderWay(events))
    {
    }

    /// <param name="isStarting">Whether this node does not serve yet.</param>
    internal PromptFailureDetector(TimeSpan acceptablePause, TimeProvider time, OwnPauses ownPauses, Func<bool> isStarting)
    {
        this.isStarting = isStarting;
        this.acceptablePause = acceptablePause;
        this.time = time;
        this.ownPauses = ownPauses;
    }

    public override bool IsAvailable
    {
        get
        {
            ownPauses.Look();
            lock (gate)
            {
                ReadContact();
                return !hasEnded && (heartbeats == 0 || time.GetElapsedTime(AliveAt) < AcceptedPause);
            }
        }
    }

    public override bool IsMonitoring
    {
        get
        {
            queried?.SetTarget(this);
            lock (gate)
            {
                // Akka.NET synthesizes a heartbeat for an unmonitored member, which would revive one that has ended.
                return heartbeats > 0 || hasEnded;
            }
        }
    }

    /// <summary>Gets the time since the member's last sign of life.</summary>
    internal TimeSpan Silence
    {
        get
        {
            lock (gate)
            {
                return hasEnded ? TimeSpan.MaxValue : time.GetElapsedTime(AliveAt);
            }
        }
    }

    private long AliveAt => Math.Max(heardAt, contactAt);

    private TimeSpan AcceptedPause
    {
        get
        {
            var usual = 2 * (longest > longestBefore ? longest : longestBefore);
            var pause = Longer(usual) + 4 * ownPauses.Longest;
            return heartbeats < FirstAnswer || isStarting() ? Longer(PauseAtStart) : pause < LongestPause ? pause : Longer(LongestPause);
        }
    }

    /// <summary>The process of the member at an address has ended: it is unreachable at the next look.</summary>
    public static void MarkEnded(AkkaCluster cluster, Address address)
    {
        Marking(() => cluster.FailureDetector.Heartbeat(address));
        QuietCluster.Of(cluster.System).Disturb();
    }

    /// <summary>Returns the detector of a member, or null if this node does not monitor it.</summary>
    internal static PromptFailureDetector? Find(AkkaCluster cluster, Address address)
    {
        queried ??= new(null);
        queried.SetTarget(null);
        return cluster.FailureDetector.IsMonitoring(address) && queried.TryGetTarget(out var detector) ? detector : null;
    }

    /// <summary>Adopts the member's contact, and returns whether it makes heartbeats and checks unnecessary for one interval.</summary>
    internal bool CanRelyOn(PeerContact? current, TimeSpan interval)
    {
        lock (gate)
        {
            contact = current;
            ReadContact();
            if (hasEnded || current?.IsIntact(heardAt) != true)
            {
                // Only a message opens a connection, and the handshakes of both directions must fit in the acceptable pause.
                return false;
            }

            var silence = time.GetElapsedTime(contactAt);
            return silence <= PeerContact.SilentIntervals * interval && silence + interval < acceptablePause;
        }
    }

    /// <summary>The same for a detector of one's own.</summary>
    internal void NoteEnd() => Marking(HeartBeat);

    private static void Marking(Action heartbeat)
    {
        isMarking = true;
        try
        {
            heartbeat();
        }
        finally
        {
            isMarking = false;
        }
    }

    public override void HeartBeat()
    {
        lock (gate)
        {
            var now = time.GetTimestamp();
            if (isMarking)
            {
                (hasEnded, endedAt) = (true, now);
            }
            else if (!hasEnded || time.GetElapsedTime(endedAt, now) >= LateHeartbeats)
            {
                hasEnded = false;
                Note(now);
            }
        }
    }

    private void Note(long now)
    {
        if (heartbeats == 0)
        {
            ownPauses.Begin();
        }

        ReadContact();
        NotePause(heartbeats > 0 ? time.GetElapsedTime(AliveAt, now) : TimeSpan.Zero, now);
        heartbeats++;
        heardAt = now;
    }

    private void ReadContact()
    {
        if (heartbeats < FirstAnswer || contact?.GetLastContact(heardAt) is not { } at
            || time.GetElapsedTime(heardAt, at) > MaxTimeWithoutResponse)
        {
            return;
        }

        // The advance may span several frames, and the gap may predate the monitoring, so either can exceed the real pause.
        var advance = time.GetElapsedTime(AliveAt, at);
        var gap = contact.TakeLongestGap();
        NotePause(gap < advance ? gap : advance, time.GetTimestamp());
        contactAt = at;
    }

    private void NotePause(TimeSpan pause, long now)
    {
        longest = pause > longest ? pause : longest;
        if (time.GetElapsedTime(periodBegan, now) >= Memory)
        {
            (longestBefore, longest, periodBegan) = (longest, TimeSpan.Zero, now);
        }
    }

    private TimeSpan Longer(TimeSpan pause) => pause > acceptablePause ? pause : acceptablePause;
}
