using MQTTnet.Packets;

namespace ActorBroker.FaultHarness;

/// <summary>A silence of a few seconds, as in a virtual machine's migration, which may cost a node only its leaders for a while.</summary>
internal static class SilenceEvents
{
    /// <summary>Outlasts the delayed reactions to a silence.</summary>
    public static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(6);

    /// <param name="fault">"pause" or "cut".</param>
    [Event("silence")]
    public static async Task SilenceAsync(Run run, SecuredCluster cluster, string fault, string role, int seconds)
    {
        var id = (await Roles.ChooseAsync(run, cluster, role))[0];
        var (inject, recover) = Outages.ActionsOf(run, cluster, fault);
        using var watcher = await MqttConnection.OpenAsync(cluster, (id % cluster.Nodes.Count) + 1, MqttConnection.Login("watcher"));
        await watcher.CallAsync<MqttSubAckPacket>(MqttConnection.Subscription("silence/#", 0));
        using var device = await MqttConnection.OpenAsync(
            cluster, id, MqttConnection.WithWill(MqttConnection.Login("silent"), "silence/will", "offline", 0));
        await using var amqp = await AmqpWorkload.ConnectAsync(cluster, id, CancellationToken.None);
        var preferred = await FindPreferredAsync(cluster, id);
        var taskChanges = CountTaskChanges(cluster);

        await run.Steps.AwaitAsync($"{fault} node {id} for {seconds} s", async () =>
        {
            inject(id);
            await Task.Delay(TimeSpan.FromSeconds(seconds));
            recover(id);
            await Task.Delay(Aftermath);
        });

        cluster.RequireMembers(cluster.Nodes.Ids);
        run.Report.Add("no will is published", await RespondsAsync(watcher), "");
        run.Report.Add("the node's MQTT and AMQP clients stay connected", await RespondsAsync(device) && amqp.IsOpen, "");
        run.Report.Add("no task changes its state", taskChanges > 0 && CountTaskChanges(cluster) == taskChanges, $"{taskChanges} before");
        await Nodes.Await($"node {id} leads again", async () => !preferred.Except(await FindPreferredAsync(cluster, id)).Any());
        await device.SendAsync(new MqttDisconnectPacket());
    }

    public static int CountTaskChanges(ProcessCluster cluster) =>
        cluster.Nodes.Ids.SelectMany(id => cluster.Nodes.LogOf(id).Split('\n')).Count(static line => line.Contains("Connect: Task "));

    /// <summary>Returns the partitions of the workloads that a node leads as their preferred replica.</summary>
    private static async Task<List<string>> FindPreferredAsync(ProcessCluster cluster, int id)
    {
        await using var admin = cluster.Nodes.CreateAdmin();
        return
        [
            .. from topic in await admin.ListTopicsAsync()
               from partition in topic.Partitions
               where partition.Leader == id && partition.Replicas[0] == id
               select $"{topic.Name}-{partition.Partition}",
        ];
    }

    /// <summary>Returns false if the connection has ended, or has received a message.</summary>
    private static async Task<bool> RespondsAsync(MqttConnection connection)
    {
        try
        {
            await connection.CallAsync<MqttPingRespPacket>(MqttPingReqPacket.Instance);
            return true;
        }
        catch (Exception error) when (error is not TimeoutException)
        {
            return false;
        }
    }
}
