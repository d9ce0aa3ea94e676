using System.Diagnostics;
using ActorBroker.Faults.Machine;

namespace ActorBroker.Faults.Brokers;

/// <summary>Random faults for a time, to one cluster that has one judged load after the other: the history of one fits into memory.</summary>
/// <param name="settings">Of the brokers, as Kafka's property names and values.</param>
/// <param name="stateTopics">Whose leaders coordinate something for the load, and are hit for it.</param>
/// <param name="begin">Starts a load; they are counted from 1.</param>
internal sealed class JudgedRounds(string[] settings, string[] stateTopics, Func<BrokerCluster, int, Random, JudgedLoad> begin)
{
    private const int Shown = 10;
    private static readonly TimeSpan RoundTime = TimeSpan.FromMinutes(2);

    /// <returns>For the report.</returns>
    /// <exception cref="FaultException">Something was found.</exception>
    public string Run(Stage stage, TimeSpan time)
    {
        var cluster = BrokerScenarios.Start(stage, settings: settings);
        var faults = BrokerFaults.Choose([.. BrokerFaults.All, .. CoordinatorFaults.Of(stateTopics)], stage, cluster);
        var figures = new RunFigures();
        var clock = Stopwatch.StartNew();
        List<string> problems = [];
        try
        {
            for (var round = 1; clock.Elapsed < time && problems.Count == 0; round++)
            {
                using var load = begin(cluster, round, stage.Random); // not kept by the stage: its history is large
                var end = clock.Elapsed + RoundTime < time ? clock.Elapsed + RoundTime : time;
                while (clock.Elapsed < end)
                {
                    var fault = faults[stage.Random.Next(faults.Count)];
                    var done = fault.Happen(new FaultContext(cluster, load, stage.Random));
                    load.AwaitWhole(fault.Name);
                    figures.Add(fault);
                    Console.WriteLine($"cluster  {clock.Elapsed:hh\\:mm\\:ss}  {fault.Name,-18} {done}; {load.Progress}");
                    load.AwaitProgress();
                }

                problems = Judge(cluster, load, figures, clock);
            }
        }
        finally
        {
            figures.Print();
        }

        return problems.Count == 0 ? $"{clock.Elapsed.TotalMinutes:0.0} minutes" : throw new FaultException($"{problems.Count} anomalies: {string.Join("; ", problems.Take(Shown))}");
    }

    private static List<string> Judge(BrokerCluster cluster, JudgedLoad load, RunFigures figures, Stopwatch clock)
    {
        var anomalies = load.Judge();
        load.AddTo(figures);
        figures.Add(anomalies);
        Console.WriteLine($"cluster  {clock.Elapsed:hh\\:mm\\:ss}  the load of {load.Topic} is judged: {anomalies.Count} anomalies");
        if (load.HasGivenUp)
        {
            cluster.KeepFolder = true; // nothing is wrong with what there is, but somebody may want to know why it took so long
            Console.WriteLine($"    the logs of the brokers are in {cluster.Folder}");
        }

        if (anomalies.Count == 0)
        {
            load.DeleteTopics();
        }
        else
        {
            var file = Path.Combine(cluster.Folder, "history.txt");
            load.WriteHistory(file, anomalies);
            Console.WriteLine($"    the history is in {file}");
        }

        return [.. anomalies.Select(static anomaly => $"{anomaly.Kind}: {anomaly.What}")];
    }
}
