namespace ActorBroker.Connect.Data.Transforms;

/// <summary>Checks that several transforms apply to their settings.</summary>
internal static class TransformSettings
{
    public static void Require(bool condition, string setting, string message)
    {
        if (!condition)
        {
            throw new PluginSettingsException(setting, message);
        }
    }

    public static HashSet<string> Names(string setting, IReadOnlyList<string> names, bool mayBeEmpty = false)
    {
        var unique = names.ToHashSet();
        Require(mayBeEmpty || names.Count > 0, setting, "List at least one name.");
        Require(!unique.Contains(""), setting, "The list has an empty name. Remove the extra comma.");
        Require(unique.Count == names.Count, setting, "A name is listed twice. Remove the duplicate.");
        return unique;
    }
}
