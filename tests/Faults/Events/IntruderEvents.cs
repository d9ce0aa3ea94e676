using System.Net.Sockets;

namespace ActorBroker.FaultHarness;

/// <summary>Peers that do not belong to the cluster. They must not get in, and the logs must give the reason as a warning.</summary>
internal static class IntruderEvents
{
    private const int Intruder = 4;

    [Event("wrong-cookie")]
    public static Task WrongCookieAsync(Run run, BrokerCluster cluster) =>
        JoinAsync(run, cluster, "cookie", ["cluster.cookie=another"], "does not have the same cookie", "does not have the same cookie");

    [Event("wrong-cluster")]
    public static Task WrongClusterAsync(Run run, BrokerCluster cluster) => JoinAsync(
        run, cluster, "cluster", ["node.cluster-id=another", cluster.Nodes.SettingOf("cluster.cookie")],
        "this node has data from cluster another", "node 4 has data from cluster another");

    /// <summary>Opens a connection as Akka.NET does without the handshake: with its association as the first frame.</summary>
    [Event("wrong-protocol")]
    public static Task WrongProtocolAsync(Run run, BrokerCluster cluster) => run.Steps.AwaitAsync("skip the handshake", async () =>
    {
        byte[] origin = [.. Field(1, "actorbroker"u8), .. Field(2, "10.77.0.254"u8), 3 << 3, 100, .. Field(4, "akka.tcp"u8)];
        var association = Field(2, [1 << 3, 1, .. Field(2, Field(1, origin))]);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(cluster.Nodes.ClusterEndPointOf(1));
        await socket.SendAsync(FrameEvents.FrameOf(association));
        var reason = run.NodeTlsMode is "required" ? "it is not encrypted" : "does not use the inter-node protocol";
        await AwaitWarningAsync(run, () => cluster.Nodes.LogOf(1), reason);

        static byte[] Field(int number, ReadOnlySpan<byte> value) => [(byte)((number << 3) | 2), (byte)value.Length, .. value];
    });

    private static Task JoinAsync(Run run, BrokerCluster cluster, string what, string[] settings, string intruderLogs, string memberLogs) =>
        run.Steps.AwaitAsync($"start a node with another {what}", async () =>
        {
            var directory = Path.Combine(run.Work, $"other-{what}");
            string[] all =
            [
                .. NodeTls.SettingsOf(run, BridgeNetwork.ClientAddress), .. settings, "process.roles=broker",
                $"cluster.listener={BridgeNetwork.ClientAddress}:9093",
                $"controller.quorum.voters={string.Join(',', cluster.Voters.Select(id => $"{id}@{cluster.Nodes.ClusterEndPointOf(id)}"))}",
            ];
            string[] node = ["--dir", directory, "--node", $"{Intruder}"];
            var sets = all.SelectMany(static setting => new[] { "--set", setting });
            CommandLine.Execute("env", [$"ACTORBROKER={run.Program}", run.Launcher, "add", .. node, "--port", "9092", .. sets]);
            var warnings = Task.WhenAll(
                AwaitWarningAsync(run, () => File.ReadAllText(Path.Combine(directory, $"{Intruder}.log")), intruderLogs),
                AwaitWarningAsync(run, () => cluster.Nodes.LogOf(1), memberLogs));
            await warnings.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (cluster.Nodes.Ids.Any(id => cluster.View.Describe(id).Brokers.Exists(static broker => broker.NodeId == Intruder)))
            {
                throw new AnomalyException($"the node with another {what} has joined the cluster");
            }

            await warnings;
            CommandLine.Execute(run.Launcher, ["kill", .. node]);
        });

    private static Task AwaitWarningAsync(Run run, Func<string> readLog, string reason) => Steps.RequireAsync(
        "a log gives the reason", () => readLog().Split('\n').Where(IsWarning).Any(line => line.Contains(reason)) ? [] : [reason],
        run.Timeout);

    private static bool IsWarning(string line) =>
        line.Contains("warn", StringComparison.OrdinalIgnoreCase) || line.Contains("error", StringComparison.OrdinalIgnoreCase);
}
