using System.Globalization;

namespace ActorBroker.Faults.Runtime;

/// <summary>What being a member costs a node. Each node tells its sum once a second.</summary>
/// <param name="Processor">Processor time of the process.</param>
internal readonly record struct Costs(TimeSpan Processor)
{
    private const string Kind = "costs";

    /// <summary>Tells from now on.</summary>
    public static void StartTelling()
    {
        var timer = new Timer(_ => Events.Emit(Kind, Environment.CpuUsage.TotalTime.TotalMilliseconds.ToString("0", CultureInfo.InvariantCulture)));
        timer.Change(TimeSpan.Zero, TimeSpan.FromSeconds(1));
        AppDomain.CurrentDomain.ProcessExit += (_, _) => timer.Dispose();
    }

    /// <summary>What the processes that run now have told last, in all.</summary>
    public static Costs Of(RuntimeCluster cluster) => new(TimeSpan.FromMilliseconds(cluster.Running
        .Select(node => cluster.Log.Last(e => e.Kind == Kind && e.ProcessId == cluster[node].Id))
        .Sum(static told => told is null ? 0 : long.Parse(told.Words[0], CultureInfo.InvariantCulture))));

    /// <summary>The mean of so many nodes since earlier costs of them.</summary>
    public string Mean(Costs since, int nodes) => string.Create(CultureInfo.InvariantCulture, $"{(Processor - since.Processor).TotalSeconds / nodes:0.00} s of a processor a node");
}
