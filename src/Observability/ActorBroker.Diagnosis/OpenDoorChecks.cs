namespace ActorBroker.Diagnosis;

/// <summary>Warns about ports through which strangers can take over a node.</summary>
internal static class OpenDoorChecks
{
    public static IEnumerable<Finding> Of(IEnumerable<Model.Figures.SelfReport> reports) =>
        from report in reports
        from door in report.OpenDoors
        group report.Node by door into same
        let nodes = Wording.Nodes(same)
        select same.Key == Model.Configs.OpenDoorsEntry.ClusterPort
            ? Finding.Warning(
                $"anyone who reaches the cluster ports of {nodes} can join the cluster, because cluster.cookie is empty",
                "Set the same secret cookie on all nodes, or require cluster.tls")
            : same.Key is "amqp" or "mqtt" ? Finding.Warning(
                $"the setting {same.Key}.require-login does not protect Kafka's port or the console of {nodes}: their clients can "
                    + Model.Options.ProtocolLogins.DescribeOpenAccess(same.Key),
                "Set authorizer.restrict-anonymous, or use SASL on every Kafka listener and set an authorizer")
            : Finding.Warning(
                $"anyone who reaches the HTTP ports of {nodes} can use the {same.Key} service without a login",
                $"Turn on authentication, or set console.allow-remote-anonymous or {same.Key}.enabled to false");
}
