using ActorBroker.Model.Inventories;

namespace ActorBroker.Diagnosis;

/// <summary>The object that a finding is about.</summary>
/// <param name="Kind">A kind of <see cref="InventoryObject"/>, or one of the constants of this type.</param>
internal sealed record FindingSubject(string Kind, string Name)
{
    public const string Group = "group";
    public const string Broker = "broker";
    public const string Controller = "controller";
}

/// <summary>Combines the findings of all checks for <c>doctor</c> and the console, so that each cause is reported once.</summary>
internal static class HealthVerdict
{
    /// <summary>Returns the problems, followed by the warnings.</summary>
    public static Finding[] Of(IEnumerable<Finding> findings)
    {
        var all = findings.DistinctBy(static finding => finding.What).ToList();
        var subjects = all.Select(static finding => finding.Subject).OfType<FindingSubject>().ToHashSet();
        return [.. all.Select(Merge).OfType<Finding>().OrderBy(static finding => finding.Level)];

        Finding? Merge(Finding finding) => finding.Subject switch
        {
            (FindingSubject.Controller, var id) when subjects.Contains(new(FindingSubject.Broker, id)) => null,
            (FindingSubject.Broker, var id) when subjects.Contains(new(FindingSubject.Controller, id)) =>
                finding with { What = $"{finding.What}. Its controller is not responding either" },
            (FindingSubject.Group, var group) when subjects.Any(owner => Owns(owner, group)) => null,
            _ => finding,
        };
    }

    /// <summary>The group of a failed connector or query is stuck because of that failure.</summary>
    private static bool Owns(FindingSubject owner, string group) => owner switch
    {
        (InventoryObject.Connector, var name) => group == $"connect-{name}",
        (InventoryObject.Query, var id) => group.EndsWith($"query_{id}", StringComparison.Ordinal),
        _ => false,
    };
}
