using ActorBroker.Model.Inventories;

namespace ActorBroker.Diagnosis;

/// <summary>The object that a finding is about.</summary>
/// <param name="Kind">A kind of <see cref="InventoryObject"/>, or one of the constants of this type.</param>
internal sealed record FindingSubject(string Kind, string Name)
{
    public const string Group = "group";

    /// <summary>An open transaction, whose name is its producer id.</summary>
    public const string Transaction = "transaction";
}

/// <summary>Orders the findings of one level, so that the first one is the most likely cause of an incident.</summary>
internal enum FindingRank
{
    /// <summary>A fault that a node has observed itself, and that can cause other findings.</summary>
    Cause = -1,

    Normal,

    /// <summary>A choice of settings that has probably been in place for a long time.</summary>
    Advisory,

    /// <summary>A check that could not run.</summary>
    Unchecked,
}

/// <summary>The reasons for which a node is out of service, from the most specific to the least.</summary>
internal enum OutageKind
{
    Certificate,
    Rejected,
    Disk,
    Link,
    CutOff,
    Down,
    Unresponsive,
    Controller,
    Address,
    ReportedAddress,
    Unreported,
}

/// <summary>Marks a finding as the reason for which nodes are out of service.</summary>
internal sealed record Outage(OutageKind Kind, params IReadOnlyList<int> Nodes);

/// <summary>Combines the findings of all checks for <c>doctor</c> and the console, so that each cause is reported once.</summary>
internal static class HealthVerdict
{
    private const int MaxConsequences = 3;

    /// <summary>Returns the problems, followed by the warnings. The consequences of an outage become part of its finding.</summary>
    public static Finding[] Of(IEnumerable<Finding> findings)
    {
        var all = findings.DistinctBy(static finding => finding.What).ToList();
        var subjects = all.Select(static finding => finding.Subject).OfType<FindingSubject>().ToHashSet();
        all.RemoveAll(finding => finding.Subject is (FindingSubject.Group, var group) && subjects.Any(owner => Owns(owner, group)));
        var named = all.Select(static finding => finding.Names).OfType<FindingSubject>().ToHashSet();
        all.RemoveAll(finding => finding.Subject is { } subject && named.Contains(subject));
        var causes = all.SelectMany(static finding => finding.Outage?.Nodes ?? [], static (finding, node) => (finding, node))
            .GroupBy(static one => one.node, static one => one.finding)
            .ToDictionary(static same => same.Key, static same => same.MinBy(static finding => finding.Outage!.Kind)!);
        var consequences = all.ToLookup(FindCause);
        return
        [
            .. from finding in consequences[null]
               let merged = Merge(finding, consequences[finding].Concat(consequences[finding].SelectMany(one => consequences[one])))
               orderby merged.Level, merged.Outage is null ? merged.Rank : FindingRank.Cause, merged.Outage?.Kind ?? OutageKind.Down
               select merged,
        ];

        Finding? FindCause(Finding finding)
        {
            var nodes = finding.Outage?.Nodes ?? finding.Because;
            var found = nodes.Select(node => causes.GetValueOrDefault(node)).ToList();
            var explaining = found.FindAll(cause => cause is not null && Explains(cause, finding));

            // Of the brokers that report a shared address, one has it by right.
            var isExplained = explaining.Count == found.Count || finding.Outage?.Kind == OutageKind.ReportedAddress;
            return isExplained ? explaining.FirstOrDefault() : null;
        }
    }

    /// <summary>Only clients use an advertised address, so a wrong one explains neither a replica nor a controller.</summary>
    private static bool Explains(Finding cause, Finding finding) => cause.Outage!.Kind is OutageKind.Address or OutageKind.ReportedAddress
        ? finding.Rank == FindingRank.Unchecked || cause.Outage.Kind < finding.Outage?.Kind
        : finding.Outage is null || cause.Outage.Kind < finding.Outage.Kind;

    /// <summary>Adds the effects on clients to a cause. Another guess at the same cause adds nothing.</summary>
    private static Finding Merge(Finding cause, IEnumerable<Finding> consequences)
    {
        var all = consequences.ToList();
        var effects = all.Where(static one => one.Outage is null && one.Rank != FindingRank.Unchecked).OrderBy(static one => one.Level)
            .DistinctBy(static one => one.Advice).Take(MaxConsequences).ToList();
        List<string> sentences = [cause.What];
        if (cause.Outage?.Kind == OutageKind.Down && all.Exists(static one => one.Outage?.Kind == OutageKind.Controller))
        {
            sentences.Add("Its controller is not responding either");
        }

        sentences.AddRange(effects.Select(static effect => char.ToUpperInvariant(effect.What[0]) + effect.What[1..]));
        if (all.Exists(static one => one.Rank == FindingRank.Unchecked))
        {
            sentences.Add("Some checks could not run because of this");
        }

        return cause with
        {
            Level = all.Append(cause).Min(static one => one.Level),
            What = string.Join(". ", sentences),
            Advice = string.Join(". ", effects.Select(static effect => effect.LastResort).OfType<string>().Prepend(cause.Advice)),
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
