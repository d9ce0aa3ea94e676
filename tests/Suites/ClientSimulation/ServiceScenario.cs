using ActorBroker.Guarantees;

namespace ClientSimulation;

/// <summary>One seed with services: flows of the matrix meet random events on three nodes, while named pauses widen the races.</summary>
internal static class ServiceScenario
{
    private const int FlowCount = 2;
    private const int Rounds = 2;

    /// <summary>The states that normally last for a moment, and the request whose delay holds each open; null pauses a node.</summary>
    private static readonly (string Name, ApiKey? Api)[] Pauses =
    [
        ("appended but not replicated", null),
        ("processed but not committed", ApiKey.OffsetCommit),
        ("assigned but without a position", ApiKey.OffsetFetch),
        ("reset but not resolved", ApiKey.ListOffsets),
        ("positioned but not validated", ApiKey.OffsetForLeaderEpoch),
        ("positioned but not fetched", ApiKey.Fetch),
        ("routed by stale metadata", ApiKey.Metadata),
        ("accepted but not appended", ApiKey.Produce),
        ("delivered but not acknowledged", ApiKey.ShareAcknowledge),
    ];

    /// <summary>The other events need a single replica or a second cluster, or end the flows.</summary>
    private static readonly string[] Excluded = ["truncation", "schema validation", "restore", "failover"];

    /// <summary>Returns the violations.</summary>
    /// <param name="count">Gets the name of each event, and of each pause that has held a request.</param>
    public static async Task<List<string>> RunAsync(int seed, bool printTrace, Action<string> count)
    {
        var dice = new Dice(seed, "services");
        var flows = Matrix.CreateFlows().OrderBy(_ => dice.NextDouble()).Take(FlowCount).ToList();
        var events = Matrix.Events.Where(one => !Excluded.Contains(one.Name) && flows.All(flow => one.Exemption(flow) is null)).ToList();
        List<string> violations = [];
        List<string> history = [];
        await using var scene = new Scene(flows, dice);
        try
        {
            await scene.StartAsync(nodes: 3);
            for (var round = 0; round < Rounds && flows.TrueForAll(flow => flow.Stall is null); round++)
            {
                var happening = dice.Pick(events);
                var (name, api) = Pauses.OrderBy(_ => dice.NextDouble()).First(one => CanHold(scene.Site.Kafka, one.Api));
                history.Add($"{happening.Name} while {name}");
                scene.Log.Trace($"EVENT {history[^1]}");
                scene.AllowsStops = false;
                var duration = TimeSpan.FromMilliseconds(dice.Next(20, 300));
                var pause = api is { } held
                    ? scene.Site.Kafka.Faults.Delay(held, duration, times: dice.Next(1, 12))
                    : scene.Site.Kafka.Faults.Pause(scene.NodeAfter(scene.Site.Entry).Id, isMissed: false);
                var running = happening.RunAsync(scene);
                await Task.WhenAny(running, api is null ? Task.Delay(duration) : running);
                pause.Stop();
                await running;
                count(happening.Name);
                count(pause.HasFired ? name : "unused pause");
            }
        }
        catch (Exception error)
        {
            violations.Add($"[event] {error}");
        }

        violations.AddRange(flows.Select(flow => flow.Judge() is { } failure ? $"[{flow.Name}] {failure}" : null).OfType<string>());
        if (printTrace)
        {
            Console.WriteLine(string.Join('\n', scene.Log.Lines));
        }

        return violations.ConvertAll(violation => $"{violation}\n  {string.Join(", ", history)}; trace: {scene.SaveLog()}");
    }

    /// <summary>Returns whether the flows send the request. A validation happens only after a leader change.</summary>
    private static bool CanHold(TestKafka kafka, ApiKey? api) =>
        api is null || kafka.Requests.Any(seen => seen.Api == (api == ApiKey.OffsetForLeaderEpoch ? ApiKey.Fetch : api));
}
