using System.Globalization;
using System.Text.RegularExpressions;
using ActorBroker.Hocon;
using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Describes the settings that a node has loaded. The node adds its cluster's defaults and the dynamic changes.</summary>
internal static partial class SettingsDescription
{
    /// <param name="akka">The keys of the node's actor system, all of which the node takes for defaults or its own.</param>
    public static IReadOnlyList<EffectiveSetting> Of(LoadedOptions loaded, IReadOnlyList<EffectiveSetting> akka)
    {
        var defaults = OptionsLoader.ReadDefaults().ToDictionary(static setting => setting.Name);
        var given = loaded.Given.ToDictionary(static setting => setting.Name);
        var find = AkkaSection.CreateLookup();
        var running = akka.ToDictionary(static setting => setting.Name, setting =>
            setting.Source == SettingSource.Default && find(setting.Name[(AkkaSection.Name.Length + 1)..]) is IgnoredKey
                ? setting with { Source = SettingSource.Fixed, Place = "and not used" }
                : setting);
        foreach (var setting in loaded.AkkaGiven)
        {
            running[setting.Name] = OfAkka(setting, running.GetValueOrDefault(setting.Name));
        }

        var own = defaults.Keys.Union(given.Keys).Select(name => OfNode(name, given.GetValueOrDefault(name), defaults, loaded));
        return [.. own, .. running.Values];
    }

    public static IEnumerable<string> SecretsOf(LoadedOptions loaded) =>
        loaded.Given.Where(static one => ListenerKeys.Find(one.Name) is { IsSecret: true } && one.Text is not "null")
            .Concat(loaded.AkkaGiven.Where(static one => AkkaSection.IsSecret(one.Name)))
            .SelectMany(static one => one.Meaning.Split(',').Prepend(one.Text));

    /// <summary>Returns a value without the credentials and the query of its URLs.</summary>
    public static string WithoutCredentials(string value) => value.Contains("://", StringComparison.Ordinal)
        ? UrlQuery().Replace(UrlUser().Replace(value, "://[hidden]@"), "$1?[hidden]")
        : value;

    private static EffectiveSetting OfNode(
        string name, GivenSetting? given, Dictionary<string, GivenSetting> defaults, LoadedOptions loaded)
    {
        var key = ListenerKeys.Find(name);
        var byDefault = defaults.GetValueOrDefault(name) ?? defaults.GetValueOrDefault(key?.Name ?? "");
        var (value, source, place) = (byDefault?.Text, SettingSource.Default, (string?)null);
        if (given is not null)
        {
            value = given.Text;
            (source, place) = SourceOf(given);
        }
        else if (loaded.Fitted.TryGetValue(name, out var bytes))
        {
            value = bytes.ToString(CultureInfo.InvariantCulture);
            place = "for this node's memory";
        }
        else if (value is "null" && Derive(name, loaded.Options) is { } derived)
        {
            value = derived.ToString();
            place = "from the other addresses";
        }

        var isSecret = key is { IsSecret: true } && given is not null;
        return new($"{SettingKey.Root}.{name}", isSecret || value is null ? null : WithoutCredentials(value), source, place)
        {
            Default = byDefault?.Text,
            Meaning = isSecret || (given ?? byDefault)?.Meaning is not { } meaning ? null : WithoutCredentials(meaning),
            DefaultMeaning = byDefault?.Meaning,
            IsSecret = isSecret,
            KafkaName = key is { Kafka: [var kafka, ..] } && !ListenerKeys.IsOfListener(name) ? kafka.Name : null,
        };
    }

    private static HostPort? Derive(string name, BrokerOptions options) => !options.Cluster.IsClustered ? null : name switch
    {
        "cluster.listener" => options.Cluster.Listener,
        "cluster.advertised" => options.Cluster.Advertised,
        _ => null,
    };

    private static EffectiveSetting OfAkka(GivenSetting given, EffectiveSetting? running)
    {
        var (source, place) = SourceOf(given);
        if (given.IsIgnored && running is not null)
        {
            return running with { Note = given.Note is null ? null : $"{place}: {given.Note}" };
        }

        var isSecret = !given.IsIgnored && AkkaSection.IsSecret(given.Name);
        var value = given.Note is null ? given.Text : running?.Value ?? given.Text;
        return new(given.Name, given.IsIgnored || isSecret ? null : value, source, place)
        {
            Default = running?.Default,
            IsSecret = isSecret,
            Note = given.Note,
        };
    }

    /// <summary>An option's text can contain a secret, so only its name is returned.</summary>
    private static (string Source, string? Place) SourceOf(GivenSetting given)
    {
        var origin = given.Property is { } property ? new HoconOrigin(property.Source, property.Line, 1) : given.Origin;
        return (origin.Source ?? "").Split(' ') switch
        {
            [['-', '-', ..] option, ..] => (SettingSource.Option, option),
            ["environment", "variable", var variable, ..] => (SettingSource.Variable, variable),
            ["the", "image's", ..] => (SettingSource.Default, "of the image"),
            [var variable, ..] when VariableName().IsMatch(variable) => (SettingSource.Variable, variable),
            _ when FileAndLine().Match(origin.Source ?? "") is { Success: true } label => (SettingSource.File, label.Groups[1].Value),
            _ => (SettingSource.File, $"{origin.Source}:{origin.Line}"),
        };
    }

    [GeneratedRegex(@"://[^/\s""]*@")]
    private static partial Regex UrlUser();

    [GeneratedRegex(@"(://[^?\s""]*)\?[^\s""]*")]
    private static partial Regex UrlQuery();

    [GeneratedRegex("^[A-Z][A-Z0-9]*(_+[A-Z0-9]+)+$")]
    private static partial Regex VariableName();

    /// <summary>Matches the label of a setting that was translated from another product's file.</summary>
    [GeneratedRegex(@"^(.+:\d+): ")]
    private static partial Regex FileAndLine();
}
