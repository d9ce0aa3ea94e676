using Akka.Actor;

namespace ActorBroker.Engine;

/// <summary>A periodic message or task whose short interval matters only while the cluster's membership changes or is in doubt.</summary>
internal interface IQuietTick
{
    /// <summary>Gets the interval at all other times.</summary>
    TimeSpan QuietInterval { get; }
}

/// <summary>Timers that let an idle node sleep.</summary>
internal static class QuietTimers
{
    /// <summary>Gets whether all members have been up, in agreement and in contact with this node for a while.</summary>
    public static bool IsQuiet(this ActorSystem system) => system.Scheduler is HeapScheduler { IsQuiet: true };

    /// <summary>Sends the actor a periodic message, but only while a condition holds. The actor must cancel it when it stops.</summary>
    /// <param name="isNeeded">Runs on the scheduler's thread, so it must be thread-safe and must not block.</param>
    public static ICancelable TellWhile(this IActorContext context, TimeSpan interval, Func<bool> isNeeded, object message)
    {
        var self = context.Self;
        return context.System.Scheduler.Advanced.ScheduleRepeatedlyCancelable(interval, interval, () =>
        {
            if (isNeeded())
            {
                self.Tell(message, self);
            }
        });
    }
}
