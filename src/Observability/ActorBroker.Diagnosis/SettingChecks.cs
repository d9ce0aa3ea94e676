using ActorBroker.Model.Figures;

namespace ActorBroker.Diagnosis;

/// <summary>Reports nodes whose shared settings differ from those of most nodes with the same role.</summary>
internal static class SettingChecks
{
    private const int MaxListed = 5;

    public static IEnumerable<Finding> Of(IReadOnlyList<SelfReport> nodes) =>
        nodes.Where(static node => node is { HasMetadata: true, IsQuorumLost: false }).GroupBy(static node => node.Role)
            .SelectMany(static role => OfRole([.. role]));

    private static IEnumerable<Finding> OfRole(List<SelfReport> nodes)
    {
        var names = nodes.SelectMany(static node => node.Settings).Where(static setting => setting.Place is not null)
            .Select(static setting => setting.Name).Distinct().Order(StringComparer.Ordinal).ToList();
        return from difference in names.SelectMany(name => FindDifferences(nodes, name))
               group difference.Text by Wording.Nodes(difference.Nodes) into same
               let more = same.Count() - MaxListed
               select Finding.Warning(
                   $"the settings of {same.Key} differ from those of the other nodes: {string.Join("; ", same.Take(MaxListed))}"
                   + (more > 0 ? $"; and {more} more" : ""),
                   "Set the same values on all nodes, and restart those that you change. actorbroker configs diff shows each source");
    }

    /// <summary>The most common value counts as the intended one. In a tie, that is the value which no user has set.</summary>
    private static IEnumerable<(IEnumerable<int> Nodes, string Text)> FindDifferences(List<SelfReport> nodes, string name)
    {
        var values = nodes.Select(node => (node.Node, Setting: node.Settings.FirstOrDefault(setting => setting.Name == name)))
            .GroupBy(static one => one.Setting?.Meaning)
            .OrderByDescending(static same => same.Count()).ThenBy(static same => same.First().Setting?.Place is not null).ToList();
        var known = nodes.SelectMany(static node => node.Settings).First(setting => setting.Name == name);
        var label = known.KafkaName is { } kafka && kafka != name ? $"{name} ({kafka})" : name;
        return from other in values.Skip(1)
               let setting = other.First().Setting
               select (
                   other.Select(static one => one.Node),
                   $"{label} is {Show(setting)}{(setting?.Place is { } place ? $" ({place})" : "")} instead of "
                   + Show(values[0].First().Setting));

        string Show(SharedSetting? setting) =>
            (setting?.Value ?? known.Default) is { Length: > 0 } value and not "null" ? value : "not set";
    }
}
