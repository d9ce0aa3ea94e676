namespace ActorBroker.Platform;

/// <summary>Runs a check every 50 ms while that is requested. All watchdogs share one thread, which sleeps while none is armed.</summary>
/// <param name="check">Returns whether it must run again. It must not block or throw.</param>
internal sealed class Watchdog(Func<bool> check)
{
    private const int TickMs = 50;

    private static readonly object Gate = new();
    private static List<Watchdog> armed = [];
    private static Thread? thread;

    private int isArmed;

    /// <summary>Requests a check within one tick. Repeated calls only read a flag.</summary>
    public void Arm()
    {
        if (Volatile.Read(ref isArmed) == 1 || Interlocked.Exchange(ref isArmed, 1) == 1)
        {
            return;
        }

        lock (Gate)
        {
            armed.Add(this);
            if (thread is null)
            {
                thread = new Thread(Run) { IsBackground = true, Name = "blocking watch" };
                thread.UnsafeStart();
            }

            Monitor.Pulse(Gate);
        }
    }

    private static void Run()
    {
        for (List<Watchdog> due = []; ; due.Clear())
        {
            lock (Gate)
            {
                while (armed.Count == 0)
                {
                    Monitor.Wait(Gate);
                }
            }

            Thread.Sleep(TickMs);
            lock (Gate)
            {
                (armed, due) = (due, armed);
            }

            due.ForEach(static watchdog => watchdog.Check());
        }
    }

    private void Check()
    {
        // Cleared first, so that a change that the check misses arms the watchdog again.
        Interlocked.Exchange(ref isArmed, 0);
        if (check())
        {
            Arm();
        }
    }
}
