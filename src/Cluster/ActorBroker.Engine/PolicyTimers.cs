using ActorBroker.Model;
using Akka.Actor;

namespace ActorBroker.Engine;

/// <summary>
/// Messages to oneself by the clock of policies (<c>Clocks.Policy</c>), which a test may move on. By the system's clock they go through the actor system's scheduler, which is cheaper than timers of .NET.
/// Whoever has one cancels it when it stops.
/// </summary>
public static class PolicyTimers
{
    /// <summary>The longest delay that <see cref="TimeProvider.CreateTimer"/> accepts, about 49 days.</summary>
    private static readonly TimeSpan MaxTimerDelay = TimeSpan.FromMilliseconds(uint.MaxValue - 1L);

    /// <summary>Tells the actor something once.</summary>
    public static ICancelable TellAfter(this TimeProvider time, IActorContext context, TimeSpan delay, object message)
    {
        var (scheduler, self) = (context.System.Scheduler, context.Self);
        return IsSystem(time)
            ? scheduler.ScheduleTellOnceCancelable(delay, self, message, self)
            : Start(time, scheduler, self, message, delay, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Tells the actor something again and again, the first time after one <paramref name="interval"/>. However far the clock is moved, that counts as one time.</summary>
    public static ICancelable TellEvery(this TimeProvider time, IActorContext context, TimeSpan interval, object message)
    {
        var (scheduler, self) = (context.System.Scheduler, context.Self);
        return IsSystem(time)
            ? scheduler.ScheduleTellRepeatedlyCancelable(interval, interval, self, message, self)
            : Start(time, scheduler, self, message, interval, interval);
    }

    private static bool IsSystem(TimeProvider time) => (time is ClusterClock cluster ? cluster.Local : time) == TimeProvider.System;

    private static Cancelable Start(TimeProvider time, IScheduler scheduler, IActorRef self, object message, TimeSpan delay, TimeSpan period)
    {
        var cancelable = new Cancelable(scheduler);
        var timer = time.CreateTimer(_ => self.Tell(message, self), null, Limit(delay), Limit(period));
        cancelable.Token.Register(timer.Dispose);
        return cancelable;
    }

    private static TimeSpan Limit(TimeSpan delay) => delay < MaxTimerDelay ? delay : MaxTimerDelay;
}
