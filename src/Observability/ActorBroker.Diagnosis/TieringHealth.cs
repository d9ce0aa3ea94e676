using ActorBroker.Model.Figures;

namespace ActorBroker.Diagnosis;

/// <summary>Reports remote stores that are down, damaged or set inconsistently. Kafka's brokers report nothing.</summary>
internal static class TieringHealth
{
    public static List<Finding> Of(IReadOnlyList<SelfReport> reports)
    {
        List<Finding> found =
        [
            .. from report in reports
               from problem in report.RemoteStoreProblems
               group report.Node by problem into nodes
               select Finding.Problem(
                   $"Tiered storage on {Wording.Nodes(nodes)}: {nodes.Key.TrimEnd('.')}",
                   "Check the store and the tiering settings. Producing continues, but old records may be unreadable and disks may fill"),
        ];
        var stores = reports.Where(static report => report.RemoteStore is not null)
            .GroupBy(static report => report.RemoteStore!.TrimEnd('/'), static report => report.Node)
            .Select(static nodes => $"{(nodes.Key == "" ? "none" : nodes.Key)} on {Wording.Nodes(nodes)}").ToList();
        if (stores.Count > 1)
        {
            found.Add(Finding.Warning(
                $"The brokers have different remote stores: {string.Join("; ", stores)}", "Set the same tiering.store on every node"));
        }

        return found;
    }
}
