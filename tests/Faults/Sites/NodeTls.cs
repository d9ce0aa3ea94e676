namespace ActorBroker.FaultHarness;

/// <summary>The option <c>--node-tls</c>, which encrypts the traffic between the nodes of a site.</summary>
internal static class NodeTls
{
    /// <summary>Creates the nodes' certificates, and adds their settings. The site must not have started yet.</summary>
    public static void Configure(Run run)
    {
        if (run.NodeTlsMode is "")
        {
            return;
        }

        if (run.Site is ActorCluster)
        {
            throw new InvalidOperationException("The test nodes of this row have no TLS. Run it without --node-tls.");
        }

        // An event may add one more node, or start an intruder on the clients' host.
        var nodes = run.Site.Nodes;
        var hosts = nodes.Ids.Append(nodes.Count + 1).Select(nodes.HostOf).Append(BridgeNetwork.ClientAddress).Distinct();

        // The certificates are two days old, so that they are valid for a node whose clock an event has set back.
        var clock = Path.Combine(run.Work, "clock-authority");
        FaultLibrary.SetClock(clock, TimeSpan.FromDays(-2));
        string[] create = [run.Program, "certificates", "create", "--out", DirectoryOf(run), "--nodes", string.Join(',', hosts)];
        CommandLine.Execute("env", [.. FaultLibrary.Variables(run, clock), .. create]);
        nodes.BaseSettings.AddRange(SettingsOf(run, nodes.Host));
    }

    /// <summary>Returns the settings of a node on a host; none without the option.</summary>
    public static string[] SettingsOf(Run run, string host) => run.NodeTlsMode is "" ? [] :
    [
        $"cluster.tls.mode={run.NodeTlsMode}", $"cluster.tls.keystore.location={DirectoryOf(run)}/{host}.pem",
        $"cluster.tls.truststore.location={DirectoryOf(run)}/ca.pem",
    ];

    private static string DirectoryOf(Run run) => Path.Combine(run.Work, "node-certificates");
}
