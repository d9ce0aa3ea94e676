using System.Diagnostics;
using System.Runtime.CompilerServices;
using ActorBroker.Engine;
using ActorBroker.Engine.Remoting;
using Akka.Actor;
using Akka.Cluster;
using Microsoft.Extensions.Logging;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorBroker.Membership;

/// <summary>
/// Sends this node's pulses, and slows Akka.Cluster's heartbeats, gossip and checks down while the pulses make them redundant. Any
/// doubt restores the configured intervals. See <c>docs/decisions/0091-one-pulse-between-two-nodes.md</c>. Thread-safe.
/// </summary>
internal sealed class QuietCluster(ActorSystem system)
{
    public const string PulseDispatcher = "akka.remote.default-remote-dispatcher";

    private static readonly TimeSpan QuietAfter = TimeSpan.FromSeconds(3);
    private static readonly ConditionalWeakTable<ActorSystem, QuietCluster> BySystem = [];

    private readonly Lock gate = new();
    private readonly PeerContacts contacts = PeerContacts.Of(system);
    private readonly HeapScheduler? scheduler = system.Scheduler as HeapScheduler;
    private long disturbedAt;
    private long tickedAt;
    private volatile bool isTickQueued;

    public static QuietCluster Of(ActorSystem system) => BySystem.GetValue(system, static created => new QuietCluster(created));

    /// <summary>Starts the pulses. Returns null with another scheduler, which cannot slow its timers down.</summary>
    public ICancelable? Start(AkkaCluster cluster, ILogger log)
    {
        var interval = cluster.Settings.HeartbeatInterval;
        return scheduler is null
            ? null
            : system.Scheduler.Advanced.ScheduleRepeatedlyCancelable(interval, interval, () => ScheduleTick(cluster, log));
    }

    /// <summary>Restores the configured intervals for a few seconds.</summary>
    public void Disturb()
    {
        lock (gate)
        {
            disturbedAt = Stopwatch.GetTimestamp();
            scheduler?.EndQuiet();
        }
    }

    /// <summary>Returns whether all members are up, reachable and in agreement.</summary>
    private static bool IsSettled(ClusterEvent.CurrentClusterState state) => state.Members.Count > 0 && state.Unreachable.Count == 0
        && state.Members.All(member => member.Status == MemberStatus.Up && state.SeenBy.Contains(member.Address));

    /// <summary>Ticks need the same threads as messages, so a node whose threads are blocked falls silent, and notices its pause.</summary>
    private void ScheduleTick(AkkaCluster cluster, ILogger log)
    {
        if (isTickQueued)
        {
            return;
        }

        isTickQueued = true;
        system.Dispatchers.Lookup(PulseDispatcher).Schedule(() =>
        {
            try
            {
                Tick(cluster, log);
            }
            catch (Exception error)
            {
                // The thread pool would end the process.
                EngineTrace.ScheduledWorkFailed(log, error);
            }
            finally
            {
                isTickQueued = false;
            }
        });
    }

    private void Tick(AkkaCluster cluster, ILogger log)
    {
        var interval = cluster.Settings.HeartbeatInterval;
        var elapsed = tickedAt == 0 ? interval : Stopwatch.GetElapsedTime(tickedAt);
        tickedAt = Stopwatch.GetTimestamp();
        contacts.SendPulses(interval);
        if (elapsed > (PeerContact.SilentIntervals + 1) * interval)
        {
            // Frames that waited during this node's own pause prove nothing about the present.
            MembershipTrace.HeartbeatDelayed(log, (long)elapsed.TotalMilliseconds, (long)interval.TotalMilliseconds);
            Disturb();
        }

        if (!IsSettled(cluster.State))
        {
            Disturb();
        }

        foreach (var member in cluster.State.Members)
        {
            if (PromptFailureDetector.Find(cluster, member.Address)?.CanRelyOn(contacts.Find(member.Address), interval) == false)
            {
                Disturb();
            }
        }

        lock (gate)
        {
            if (Stopwatch.GetElapsedTime(disturbedAt) >= QuietAfter)
            {
                if (cluster.State.Members.Count > 1)
                {
                    // At other times the failure detector's checks measure the pauses, and a tick between two of them would hide one.
                    PromptFailureDetector.OfThisProcess.Look();
                }

                scheduler!.BeginQuiet(SlowedTicks.IntervalOf);
                PromptFailureDetector.OfThisProcess.ExpectSleep(interval - cluster.Settings.UnreachableNodesReaperInterval);
            }
        }
    }
}
