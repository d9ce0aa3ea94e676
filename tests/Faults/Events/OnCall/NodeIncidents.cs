using System.Text.Json.Nodes;

namespace ActorBroker.FaultHarness;

/// <summary>Ordinary faults of nodes, networks, disks, certificates and settings.</summary>
internal static class NodeIncidents
{
    [Event("node-crashes")]
    public static Task CrashAsync(Run run, WatchedCluster cluster) =>
        new Incident("a node crashes", "NodeDown", "^broker 2 is down", "^Start broker 2")
            .RunAsync(run, () => cluster.Send(Signal.Kill, 2), () => cluster.Nodes.Restart(2));

    /// <summary>The audit log and <c>top</c> are needed most during an outage.</summary>
    [Event("investigate-outage")]
    public static Task InvestigateAsync(Run run, WatchedCluster cluster) => run.Steps.AwaitAsync("investigate an outage", async () =>
    {
        foreach (var node in cluster.Nodes.Ids)
        {
            var topic = $"evidence-{node}";
            cluster.Command("topics", "create", topic);
            cluster.Send(Signal.Kill, node);
            await Retry.UntilDoneAsync("a topic is deleted", () =>
                Task.Run(() => cluster.Command("topics", "delete", topic, "--if-exists")));
            await Retry.UntilAsync("the audit log has the deletion", () =>
                cluster.Command("audit", "--search", topic).Contains("DeleteTopics"));
            await Retry.UntilAsync("top ranks the producers", () =>
                JsonNode.Parse(cluster.Command("top", "--json"))!["producers"]!.AsArray().Count > 0);
            cluster.Nodes.Restart(node);
            await Incident.AwaitQuietAsync(run);
        }
    });

    [Event("node-freezes")]
    public static Task FreezeAsync(Run run, WatchedCluster cluster) =>
        new Incident("the first bootstrap server freezes", "NodeDown", "^broker 1 is down", "^Start broker 1")
            .RunAsync(run, () => cluster.Send(Signal.Pause, 1), () => cluster.Send(Signal.Resume, 1));

    [Event("majority-crashes")]
    public static Task CrashMajorityAsync(Run run, WatchedCluster cluster) =>
        new Incident("two nodes crash", "NodeDown", "^brokers 2, 3 do not respond", "^Start them")
            .RunAsync(run, () => cluster.Send(Signal.Kill, 2, 3), () => cluster.Nodes.Restart(2, 3));

    [Event("majority-freezes")]
    public static Task FreezeMajorityAsync(Run run, WatchedCluster cluster) =>
        new Incident("two nodes freeze", "NodeDown", "^brokers 1, 2 do not respond", "^Start them")
            .RunAsync(run, () => cluster.Send(Signal.Pause, 1, 2), () => cluster.Send(Signal.Resume, 1, 2));

    [Event("only-replica-stops")]
    public static Task StopOnlyReplicaAsync(Run run, WatchedCluster cluster)
    {
        cluster.Command("topics", "create", "single", "--replica-assignment", "3", "--config", "min.insync.replicas=1");
        return new Incident("a topic's only broker stops", "PartitionsWithoutLeader", "^broker 3 is down.*single-0", "^Start broker 3")
            .RunAsync(run, () => cluster.Nodes.Signal(3, "TERM"), () =>
            {
                cluster.Nodes.Restart(3);
                cluster.Command("topics", "delete", "single", "--purge");
            });
    }

    [Event("node-is-cut-off")]
    public static Task CutOffAsync(Run run, WatchedCluster cluster) =>
        new Incident("a node is cut off", "PartitionsLackReplicas", "^broker 3 is (down|running, but is cut off)", "network")
            .RunAsync(run, () => cluster.Network.Cut(3), () => cluster.Network.Heal(3));

    [Event("link-is-cut")]
    public static Task CutLinkAsync(Run run, WatchedCluster cluster) =>
        new Incident("a link between two nodes is cut", "PartitionsLackReplicas", "^node [12] and node [12] cannot reach", "firewalls")
            .RunAsync(run, () => cluster.Network.Cut(1, [2]), () => cluster.Network.Heal(1, [2]));

    [Event("link-port-is-blocked")]
    public static Task BlockPortAsync(Run run, WatchedCluster cluster)
    {
        var (relay, port) = (cluster.Network.Relay(), cluster.Nodes.EndPointOf(2).Port + 201);
        return new Incident("a firewall blocks a link port", "BrokerDemoted", "^the link between broker 2 and", "link port")
            .RunAsync(run, () => relay.Filter = packet => packet.To == 2 && packet.ToPort == port, () => relay.Filter = null);
    }

    [Event("disk-fills")]
    public static Task FillDiskAsync(Run run, WatchedCluster cluster) =>
        new Incident("a disk is full", "DiskFull", "^the disk of .* on broker 2 is full", "free up disk space")
            .RunAsync(run, () => cluster.SetDiskFull(2, isFull: true), () => cluster.SetDiskFull(2, isFull: false));

    [Event("disk-slows")]
    public static Task SlowDiskAsync(Run run, WatchedCluster cluster) =>
        new Incident("a disk is slow", "BrokerDiskSlow", "^broker 3 has a slow disk", "Check the device")
            .RunAsync(run, () => cluster.SetSyncDelay(3, 500), () => cluster.SetSyncDelay(3, 0));

    [Event("disk-hangs")]
    public static Task HangDiskAsync(Run run, WatchedCluster cluster) =>
        new Incident("a disk hangs", "BrokerDiskHung", "^broker 1 has a hung disk", "Check the device")
            .RunAsync(run, () => cluster.SetSyncDelay(1, -1), () => cluster.SetSyncDelay(1, 0));

    [Event("clock-jumps")]
    public static Task ShiftClockAsync(Run run, WatchedCluster cluster) =>
        new Incident("a clock is wrong", "BrokerClockWrong", "^the clock of broker 2 is 2 days ahead", "NTP")
            .RunAsync(run, () => cluster.SetClock(2, TimeSpan.FromDays(2)), () => cluster.SetClock(2, TimeSpan.Zero));

    [Event("certificate-ages")]
    public static Task AgeCertificateAsync(Run run, WatchedCluster cluster) =>
        new Incident("the certificate between the nodes ages", "CertificateExpiresSoon", "cluster.tls on node 1 expires on", "^Replace")
            .RunAsync(run, () => cluster.Issue("node", 1, days: 1), () => cluster.Issue("node", 1));

    [Event("certificate-expires")]
    public static Task ExpireCertificateAsync(Run run, WatchedCluster cluster) =>
        new Incident("a listener's certificate expires", "CertificateExpired", "listener SSL on node 2 expired on", "^Replace")
            .RunAsync(run, () => cluster.Issue("listener", 2, days: -1), () => cluster.Issue("listener", 2));

    [Event("expired-node-restarts")]
    public static Task RestartExpiredAsync(Run run, WatchedCluster cluster) =>
        new Incident("a node restarts with an expired certificate", "CertificateExpired", "^node 3 cannot join.*expired", "certificate")
            .RunAsync(run, () =>
            {
                cluster.Issue("node", 3, days: -1);
                cluster.Reconfigure(3);
            }, () => cluster.Issue("node", 3));

    [Event("renewal-fails")]
    public static Task BreakRenewalAsync(Run run, WatchedCluster cluster) =>
        new Incident("a renewed certificate is truncated", "CertificateNotReloaded", "listener SSL on node 1 cannot be loaded", "^Correct")
            .RunAsync(
                run, () => File.WriteAllText(cluster.CertificateFileOf("listener", 1), "-----BEGIN"), () => cluster.Issue("listener", 1));

    [Event("cookie-differs")]
    public static Task ChangeCookieAsync(Run run, WatchedCluster cluster) => ReconfigureAsync(
        run, cluster, "cluster.cookie=another", new("a node has another cookie", "PeersRejected", "^node 3 cannot join.*cookie", "cookie"));

    [Event("retention-differs")]
    public static Task ChangeRetentionAsync(Run run, WatchedCluster cluster) => ReconfigureAsync(
        run, cluster, "log.retention.hours=1",
        new("a node has another retention", "SettingsDiffer", "^the settings of node 3 differ.*retention", "^Set the same values"));

    [Event("authorizer-differs")]
    public static Task ChangeAuthorizerAsync(Run run, WatchedCluster cluster) => ReconfigureAsync(
        run, cluster, "allow.everyone.if.no.acl.found=true",
        new("a node allows everyone", "SettingsDiffer", "^the settings of node 3 differ.*authorizer.allow", "^Set the same values"));

    [Event("address-is-wrong")]
    public static Task AdvertiseNowhereAsync(Run run, WatchedCluster cluster) => AdvertiseAsync(
        run, cluster, "a node advertises a closed port", $"{cluster.Nodes.HostOf(3)}:9999", "");

    [Event("address-is-copied")]
    public static Task AdvertiseAnotherAsync(Run run, WatchedCluster cluster) => AdvertiseAsync(
        run, cluster, "a node advertises another's address", $"{cluster.Nodes.EndPointOf(1)}", ".*another broker");

    private static Task AdvertiseAsync(Run run, WatchedCluster cluster, string name, string address, string reason)
    {
        var host = cluster.Nodes.HostOf(3);
        var others = $"SSL://{host}:{WatchedCluster.TlsPort},SASL_PLAINTEXT://{host}:{WatchedCluster.SaslPort}";
        return ReconfigureAsync(
            run, cluster, $"advertised.listeners=PLAINTEXT://{address},{others}",
            new(name, "AdvertisedAddressWrong", $"^broker 3 advertises {address}{reason}", "^Set advertised.listeners"));
    }

    private static Task ReconfigureAsync(Run run, WatchedCluster cluster, string setting, Incident incident) =>
        incident.RunAsync(run, () => cluster.Reconfigure(3, setting), () => cluster.Reconfigure(3));
}
