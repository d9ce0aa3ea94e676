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

        var (nodes, directory) = (run.Site.Nodes, Path.Combine(run.Work, "node-certificates"));

        // An event may add one more node.
        var hosts = string.Join(',', nodes.Ids.Append(nodes.Count + 1).Select(nodes.HostOf).Distinct());

        // The certificates are two days old, so that they are valid for a node whose clock an event has set back.
        var clock = Path.Combine(run.Work, "clock-authority");
        FaultLibrary.SetClock(clock, TimeSpan.FromDays(-2));
        CommandLine.Execute(
            "env", [.. FaultLibrary.Variables(run, clock), run.Program, "certificates", "create", "--out", directory, "--nodes", hosts]);
        nodes.BaseSettings.AddRange(
        [
            $"cluster.tls.mode={run.NodeTlsMode}", $"cluster.tls.keystore.location={directory}/{nodes.Host}.pem",
            $"cluster.tls.truststore.location={directory}/ca.pem",
        ]);
    }
}
