using System.Diagnostics;
using MQTTnet.Packets;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Fails a node of <see cref="MqttFleet"/> while some wills are within their delay, and others become due or are
/// canceled.
/// </summary>
internal sealed class MqttOutages(Run run, SecuredCluster cluster)
{
    private const string SessionTopic = "_actorbroker-mqtt-sessions";
    private const int WillDelaySeconds = 3;

    private readonly MqttFleet fleet = run.Workloads.OfType<MqttFleet>().Single();
    private readonly int node = 1 + run.Random.Next(cluster.Nodes.Count);
    private readonly int survivorIndex = run.Random.Next(cluster.Nodes.Count - 1);

    private List<int> Peers => [.. cluster.Nodes.Ids.Except([node])];

    private int Survivor => Peers[survivorIndex];

    /// <summary>
    /// Kills a node while its devices are held at each step of QoS 1 and 2, and others take over their sessions.
    /// </summary>
    /// <param name="victim">"coordinator", or "plain" for a node that leads neither topic.</param>
    [Event("mqtt-kill")]
    public static Task KillAsync(Run run, SecuredCluster cluster, string victim) =>
        new MqttOutages(run, cluster).KillBetweenStepsAsync(victim == "coordinator");

    /// <summary>Injects a fault of <see cref="Outages"/> into the coordinator.</summary>
    [Event("mqtt-outage")]
    public static Task OutageAsync(Run run, SecuredCluster cluster, string fault) => new MqttOutages(run, cluster).FailAsync(fault, true);

    [Event("mqtt-outages")]
    public static async Task OutagesAsync(Run run, SecuredCluster cluster, int minutes)
    {
        string[] faults = ["kill", "pause", "cut"];
        var clock = Stopwatch.StartNew();
        for (var round = 0; clock.Elapsed.TotalMinutes < minutes; round++)
        {
            await new MqttOutages(run, cluster).FailAsync(faults[round % faults.Length], isCoordinator: run.Random.Next(2) == 0);
        }
    }

    private async Task FailAsync(string fault, bool isCoordinator)
    {
        var leader = 1 + run.Random.Next(cluster.Nodes.Count);
        await Outages.MoveLeadersAsync(run, new() { [SessionTopic] = isCoordinator ? node : Survivor, [MqttFleet.Topic] = leader });
        await DisturbAsync(fault, () => Task.CompletedTask);
    }

    private async Task KillBetweenStepsAsync(bool isCoordinator)
    {
        var leader = isCoordinator ? node : Survivor;
        await Outages.MoveLeadersAsync(run, new() { [SessionTopic] = leader, [MqttFleet.Topic] = leader });
        Dictionary<MqttDevice, Type> held = new()
        {
            [fleet.Publishers[0]] = typeof(MqttPubAckPacket),
            [fleet.Publishers[2]] = typeof(MqttPubRecPacket),
            [fleet.Publishers[3]] = typeof(MqttPubRelPacket),
            [fleet.Publishers[4]] = typeof(MqttPubCompPacket),
            [fleet.Members[0]] = typeof(MqttPubRecPacket),
            [fleet.Subscribers[0]] = typeof(MqttPubAckPacket),
            [fleet.Subscribers[1]] = typeof(MqttPubRecPacket),
            [fleet.Subscribers[2]] = typeof(MqttPubCompPacket),
        };
        List<MqttDevice> leaving = [fleet.Publishers[5], fleet.Subscribers[3]];
        var arriving = fleet.Publishers[6];
        List<MqttDevice> pinned = [.. held.Keys, .. leaving, arriving];
        pinned.ForEach(device => device.PinnedNode = device == arriving ? Survivor : node);
        try
        {
            await Retry.UntilAsync("the devices are on their nodes", () => pinned.TrueForAll(static one => one.Node == one.PinnedNode));
            await Retry.UntilAsync("the devices are at their steps", () => held.Count(IsHeld) == held.Count);
            await DisturbAsync("kill", StartTakeoversAsync);
        }
        finally
        {
            Unpin();
        }

        static bool IsHeld(KeyValuePair<MqttDevice, Type> step)
        {
            step.Key.DroppedPacket = step.Value;
            return step.Key.HasDropped;
        }

        async Task StartTakeoversAsync()
        {
            arriving.PinnedNode = node;
            cluster.Nodes.Signal(node, "STOP");
            leaving.ForEach(device => device.PinnedNode = Survivor);
            await Retry.UntilAsync("the takeovers start", () => leaving.TrueForAll(device => device.Node != node));
            Unpin();
        }

        void Unpin() => pinned.ForEach(static device => device.PinnedNode = 0);
    }

    private async Task DisturbAsync(string fault, Func<Task> prepare)
    {
        var (inject, recover) = Outages.ActionsOf(run, cluster, fault);
        var canceled = $"canceled-{Guid.NewGuid():N}";
        List<MqttConnection> testators = [];
        try
        {
            // No history has this will, so the checker reports it if it is ever published.
            await fleet.Retained.ChangeAsync(node);
            var login = MqttConnection.WithWill(MqttConnection.Login(canceled, true), $"will/{canceled}", canceled, 2, delaySeconds: 3600);
            await Retry.UntilDoneAsync("a will is accepted", async () =>
                testators.Add(await MqttConnection.OpenAsync(cluster, node, login)));
            foreach (var (qos, delay) in new[] { (1, 0), (2, 0), (1, WillDelaySeconds), (2, WillDelaySeconds) })
            {
                testators.Add(await fleet.ConnectWithWillAsync(node, qos, delay));
                testators.Add(await fleet.ConnectWithWillAsync(Survivor, qos, delay));
            }

            (await fleet.ConnectWithWillAsync(node, 2, WillDelaySeconds)).Dispose();
            (await fleet.ConnectWithWillAsync(Survivor, 2, WillDelaySeconds)).Dispose();
            await run.Steps.DisturbAsync(node, fault, _ => InjectAsync().GetAwaiter().GetResult(), "recover", recover);
            await fleet.Retained.VerifyAsync(node);
        }
        finally
        {
            CloseTestators();
        }

        async Task InjectAsync()
        {
            await prepare();
            inject(node);
            CloseTestators();
            await cluster.AwaitHealthyAsync(Peers);

            // Resuming the session cancels its will. Ending the session would publish a will that has survived that.
            await ReconnectAsync(canceled, isPersistent: true);
            await ReconnectAsync(canceled, isPersistent: false);
            await fleet.Retained.ChangeAsync(Survivor);
        }

        void CloseTestators() => testators.ForEach(static connection => connection.Dispose());
    }

    private Task ReconnectAsync(string clientId, bool isPersistent) => Retry.UntilDoneAsync($"{clientId} reconnects", async () =>
    {
        using var connection = await MqttConnection.OpenAsync(cluster, Survivor, MqttConnection.Login(clientId, isPersistent));
        fleet.History.Expect(connection.IsSessionPresent == isPersistent, $"{clientId} got the wrong sessionPresent flag");
        await connection.SendAsync(new MqttDisconnectPacket());
    });
}
