using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Compares the settings of a running node with the defaults, and with those that it would have after a restart.</summary>
public static class SettingsComparison
{
    private const string Hidden = "[hidden]";

    /// <param name="started">What the node was started with.</param>
    /// <param name="sources">What it was told on its command line: the files are read again.</param>
    public static SettingsReport Compare(LoadedOptions started, SettingSources sources)
    {
        var next = started;
        IReadOnlyList<string> problems = [];
        try
        {
            next = OptionsLoader.Load(sources);
        }
        catch (OptionsException error)
        {
            problems = error.Problems;
        }

        var defaults = OptionsLoader.ReadDefaults().ToDictionary(static setting => setting.Name);
        var (before, after) = (started.Given.ToDictionary(static one => one.Name), next.Given.ToDictionary(static one => one.Name));
        var ours = before.Keys.Union(after.Keys).Order(StringComparer.Ordinal).Select(name => Of(name, defaults, before, after));
        return new SettingsReport([.. ours.OfType<SettingReport>(), .. OfAkka(started, next)], problems);
    }

    /// <summary>Only a running node knows the defaults of these keys.</summary>
    private static IEnumerable<SettingReport> OfAkka(LoadedOptions started, LoadedOptions next)
    {
        const string Default = "(default)";
        var (before, after) = (Used(started), Used(next));
        return
            from name in before.Keys.Union(after.Keys).Order(StringComparer.Ordinal)
            let now = before.GetValueOrDefault(name)
            let then = after.GetValueOrDefault(name)
            select new SettingReport(name, Default, Shown(now), Shown(then), then?.Place) { IsChanged = now?.Meaning != then?.Meaning };

        static Dictionary<string, GivenSetting> Used(LoadedOptions loaded) =>
            loaded.AkkaGiven.Where(static setting => !setting.IsIgnored).ToDictionary(static setting => setting.Name);

        static string Shown(GivenSetting? setting) =>
            setting is null ? Default : AkkaSection.IsSecret(setting.Name) ? Hidden : setting.Text;
    }

    /// <returns>Null when it is at its default and stays there.</returns>
    private static SettingReport? Of(string name, Dictionary<string, GivenSetting> defaults, Dictionary<string, GivenSetting> before, Dictionary<string, GivenSetting> after)
    {
        // A listener's own setting replaces the one of all.
        var key = ListenerKeys.Find(name);
        var byDefault = defaults.GetValueOrDefault(name) ?? (key is null ? null : defaults.GetValueOrDefault(key.Name)) ?? new GivenSetting(name, "", "", null);
        var (now, next) = (before.GetValueOrDefault(name, byDefault), after.GetValueOrDefault(name, byDefault));
        if (now.Meaning == byDefault.Meaning && next.Meaning == byDefault.Meaning)
        {
            return null;
        }

        string Shown(GivenSetting setting) => key is { IsSecret: true } && setting.Meaning != byDefault.Meaning ? Hidden : setting.Text;
        return new SettingReport($"{SettingKey.Root}.{name}", Shown(byDefault), Shown(now), Shown(next), next.Place)
        {
            IsChanged = now.Meaning != next.Meaning,
            Kafka = key is { Kafka: [var kafka, ..] } && !ListenerKeys.IsOfListener(name) ? kafka.Name : null,
        };
    }
}
