using System.Diagnostics;
using System.Runtime.InteropServices;

namespace ActorBroker.MqttLoad;

/// <summary>Serves all connections on the calling thread.</summary>
internal sealed class EventLoop
{
    private const int MaxEvents = 1024;
    private const int MaxHandshakes = 100;
    private const int TickMs = 20;
    private const int ReportIntervalMs = 250;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>The length of struct epoll_event in words. It is packed only on x64, and its data is in the last two.</summary>
    private static readonly int EventWords = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 3 : 4;

    private readonly int epoll = Libc.Check(Libc.EpollCreate(0), "epoll_create1");
    private readonly uint[] events = new uint[MaxEvents * EventWords];
    private readonly byte[] input = new byte[256 << 10];
    private readonly List<Connection> connections = [];
    private readonly PriorityQueue<Action, long> timers = new();

    /// <summary>Returns the connection's index, which identifies it in <see cref="Watch"/>.</summary>
    public int Register(Connection connection)
    {
        connections.Add(connection);
        return connections.Count - 1;
    }

    public void Watch(int operation, int socket, int index, uint mask)
    {
        Span<uint> subscription = [mask, 0, 0, 0];
        subscription[EventWords - 2] = (uint)index;
        Libc.Check(Libc.EpollControl(epoll, operation, socket, subscription), "epoll_ctl");
    }

    public void Schedule(int delayMs, Action action) => timers.Enqueue(action, Environment.TickCount64 + delayMs);

    /// <summary>Connects a few clients at a time, so that no broker's accept backlog overflows.</summary>
    public void ConnectAll(IEnumerable<Connection> clients, int port)
    {
        List<Connection> pending = [];
        foreach (var client in clients)
        {
            RunUntil("the clients have connected", () => pending.Count < MaxHandshakes || pending.RemoveAll(static one => one.IsReady) > 0);
            client.Open(port);
            pending.Add(client);
        }

        RunUntil("the clients have connected", () => pending.TrueForAll(static one => one.IsReady));
    }

    public void RunUntil(string description, Func<bool> condition)
    {
        for (var started = Stopwatch.GetTimestamp(); !condition(); Poll())
        {
            if (Stopwatch.GetElapsedTime(started) > Timeout)
            {
                throw new TimeoutException($"Timed out waiting until {description}.");
            }
        }
    }

    /// <summary>Runs for the duration, and prints the count four times a second.</summary>
    public void RunReporting(TimeSpan duration, Func<long> count, Action? beforePoll = null)
    {
        for (var (clock, dueMs) = (Stopwatch.StartNew(), 0L); clock.Elapsed < duration; Poll())
        {
            if (clock.ElapsedMilliseconds >= dueMs)
            {
                Console.WriteLine($"progress {count()}");
                dueMs = clock.ElapsedMilliseconds + ReportIntervalMs;
            }

            beforePoll?.Invoke();
        }
    }

    public void Poll()
    {
        var count = Libc.EpollWait(epoll, events, MaxEvents, TickMs);
        for (var at = 0; at < count * EventWords; at += EventWords)
        {
            connections[(int)events[at + EventWords - 2]].Serve(events[at], input);
        }

        while (timers.TryPeek(out _, out var dueMs) && dueMs <= Environment.TickCount64)
        {
            timers.Dequeue()();
        }
    }
}
