using ActorBroker.Model.Security;

namespace ActorBroker.Diagnosis;

/// <summary>Reports secrets in the clear, missing keys, and what a rotation still waits for.</summary>
internal static class EncryptionChecks
{
    private const string KeepKeys = "Keep the earlier keys until this warning is gone";

    public static IEnumerable<Finding> Of(IReadOnlyList<(int Node, SecretsReport Report)> brokers)
    {
        if (brokers is not [(_, { ActiveKey: var active } first), ..])
        {
            yield break;
        }

        var waiting = brokers.Where(one => one.Report.FirstKey != active)
            .GroupBy(static one => one.Report.FirstKey, static one => one.Node);
        foreach (var nodes in waiting)
        {
            yield return Finding.Warning(
                $"the first encryption key of {Wording.Nodes(nodes)} is {nodes.Key ?? "none"}, but the cluster uses {active ?? "none"}",
                "Restart every registered broker with the same first key, and raise services.version to 1 if an upgrade is unfinished");
        }

        foreach (var secrets in brokers.SelectMany(static one => one.Report.Secrets).Distinct())
        {
            var lacking = brokers.Where(one => secrets.KeyId is { } id && !one.Report.Keys.Contains(id)).Select(static one => one.Node);
            if (lacking.Any())
            {
                yield return Finding.Problem(
                    $"{secrets} need the encryption key {secrets.KeyId}, which is missing on {Wording.Nodes(lacking)}",
                    "Add the key to encryption.keys-file or encryption.keys and restart, or enter these secrets again");
            }
            else if (secrets.KeyId is null)
            {
                yield return Finding.Warning(
                    $"{secrets} are stored in the clear",
                    active is null ? "Set encryption.keys-file on every node" : "Wait until the cluster has encrypted them");
            }
            else if (secrets.KeyId != active)
            {
                yield return Finding.Warning($"{secrets} still use the earlier encryption key {secrets.KeyId}", KeepKeys);
            }
        }

        var isRotating = brokers.Any(one => one.Report.Keys.Any(id => id != active));
        foreach (var topic in first.UnreadTopics.Where(topic => isRotating && brokers.All(one => one.Report.UnreadTopics.Contains(topic))))
        {
            yield return Finding.Warning($"topic {topic} may need an earlier encryption key, because its service is not running", KeepKeys);
        }
    }
}
