using System.Diagnostics;

namespace ActorBroker.Fuzz.Logins;

/// <summary>Somebody who may go in, and does so through one door after the other during the attack.</summary>
internal sealed class LoginWatch(Doors doors, TimeSpan limit)
{
    private const int IntervalMs = 50;
    private static readonly Door[] All = Enum.GetValues<Door>();
    private readonly ManualResetEventSlim stop = new();
    private Thread? thread;

    public List<string> Problems { get; } = [];

    public int Logins { get; private set; }

    public long SlowestMs { get; private set; }

    public void Start()
    {
        thread = new Thread(Run) { Name = "login watch", IsBackground = true };
        thread.Start();
    }

    public void Stop()
    {
        stop.Set();
        thread?.Join();
    }

    private void Run()
    {
        for (var turn = 0; turn < All.Length || !stop.IsSet; turn++)
        {
            var clock = Stopwatch.StartNew();
            try
            {
                doors.Enter(All[turn % All.Length], (int)limit.TotalMilliseconds);
                Logins++;
            }
            catch (Exception error) when (error is IOException or InvalidDataException or Protocol.ProtocolException)
            {
                Problems.Add($"{All[turn % All.Length]} after {clock.ElapsedMilliseconds} ms: {error.Message}");
            }

            SlowestMs = Math.Max(SlowestMs, clock.ElapsedMilliseconds);
            stop.Wait(IntervalMs);
        }
    }
}
