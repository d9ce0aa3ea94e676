using ActorBroker.Hocon;

namespace ActorBroker.Configuration;

/// <summary>The section <c>akka</c>, which goes to the actor runtime as text: that has a HOCON reader of its own.</summary>
internal static class AkkaSection
{
    /// <summary>The section's key.</summary>
    public const string Name = "akka";

    /// <summary>The section as HOCON; empty when there is none. What the runtime would read as something else is among the problems.</summary>
    public static string Print(HoconObject settings, List<string> problems)
    {
        if (!settings.Items.TryGetValue(Name, out var section) || section.IsNull)
        {
            return "";
        }

        if (section.Object is null)
        {
            problems.Add($"{SettingsReader.Place(section)}{Name}: expected an object, found {SettingsReader.Found(section)}.");
        }
        else
        {
            Check(Name, section, problems);
        }

        return $"{Name} {section}";
    }

    /// <summary>Warns about settings of Akka.NET's split brain resolver, which the node's downing provider replaces.</summary>
    public static void WarnAboutUnusedKeys(HoconObject settings, List<string> warnings)
    {
        if (Child(Child(Child(settings, Name), "cluster"), "split-brain-resolver") is not { } resolver)
        {
            return;
        }

        foreach (var (name, value) in resolver.Items.Where(static item => item.Key != "stable-after" && !item.Value.IsNull))
        {
            warnings.Add($"{SettingsReader.Place(value)}{Name}.cluster.split-brain-resolver.{name}: has no effect, "
                + "because the node's downing provider reads only stable-after. Remove it.");
        }
    }

    private static HoconObject? Child(HoconObject? parent, string name) =>
        parent is not null && parent.Items.TryGetValue(name, out var child) ? child.Object : null;

    private static void Check(string path, HoconValue value, List<string> problems)
    {
        foreach (var (name, child) in value.Object?.Items ?? new Dictionary<string, HoconValue>())
        {
            Check($"{path}.{name}", child, problems);
        }

        foreach (var item in value.List ?? [])
        {
            Check(path, item, problems);
        }

        // Akka.NET's reader trims every text, and takes the word for null even in quotes.
        if (value.Text is { } text && (text == "null" || text.Trim() != text))
        {
            problems.Add(
                $"{SettingsReader.Place(value)}{path}: Akka.NET does not accept {HoconPrinter.Quote(text)}: "
                + "a string must not start or end with whitespace, or be \"null\".");
        }
    }
}
