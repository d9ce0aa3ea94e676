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
        IReadOnlyList<GivenSetting> next = [];
        IReadOnlyList<string> problems = [];
        try
        {
            next = OptionsLoader.Load(sources).Given;
        }
        catch (OptionsException error)
        {
            (next, problems) = (started.Given, error.Problems);
        }

        var defaults = OptionsLoader.ReadDefaults().ToDictionary(static setting => setting.Name);
        var (before, after) = (started.Given.ToDictionary(static setting => setting.Name), next.ToDictionary(static setting => setting.Name));
        return new SettingsReport([.. before.Keys.Union(after.Keys).Order(StringComparer.Ordinal).Select(name => Of(name, defaults, before, after)).OfType<SettingReport>()], problems);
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
