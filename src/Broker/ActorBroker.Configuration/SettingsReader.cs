using System.Globalization;
using ActorBroker.Hocon;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;

namespace ActorBroker.Configuration;

/// <summary>The settings below <c>actorbroker</c>, checked against <see cref="SettingKeys"/>. All problems are collected, so that they can be mended at once.</summary>
internal sealed class SettingsReader
{
    private readonly Dictionary<string, HoconValue> values = [];
    private readonly List<string> problems;
    private readonly List<string> warnings;
    private readonly string? listener;

    public SettingsReader(HoconObject settings, List<string> problems, List<string> warnings)
    {
        this.problems = problems;
        this.warnings = warnings;
        Security = new(problems);
        if (settings.Items.TryGetValue(SettingKey.Root, out var root))
        {
            Collect("", root);
        }
    }

    private SettingsReader(SettingsReader all, string listener)
    {
        (values, problems, warnings) = (all.values, all.problems, all.warnings);
        this.listener = listener;
        PropertyOf = all.PropertyOf;
        Security = all.Security;
    }

    /// <summary>Gets the lookup of the property behind a value, so that messages name the key that the user wrote.</summary>
    public Func<HoconValue, Property?>? PropertyOf { get; init; }

    public SecurityGuard Security { get; init; }

    /// <summary>The settings that do not only stand in reference.conf.</summary>
    public IEnumerable<GivenSetting> Given => All.Where(static setting => setting.Place is not null);

    /// <summary>All settings that there are.</summary>
    public IEnumerable<GivenSetting> All =>
        values.Select(value => GivenSetting.Of(value.Key, value.Value) with { Property = PropertyOf?.Invoke(value.Value) });

    /// <summary>The same settings as they are for one listener: where it has a value of its own, that is read.</summary>
    public SettingsReader ForListener(string listener) => new(this, listener);

    /// <summary>Whether the listener has a value of its own.</summary>
    public bool IsOwn(string name) => PathOf(name) != name;

    /// <summary>Tells the user of settings for listeners that there are not.</summary>
    public void WarnOfUnknownListeners(IEnumerable<string> listeners)
    {
        var known = listeners.Select(ListenerKeys.SectionOf).ToList();
        foreach (var name in values.Keys.Where(ListenerKeys.IsOfListener))
        {
            var section = name[..^(ListenerKeys.Find(name)!.Name.Length + 1)];
            if (known.Contains(section))
            {
                continue;
            }

            if (known.Find(one => section.StartsWith(one + ".", StringComparison.Ordinal)) is { } meant)
            {
                Add(name, $"this setting cannot have the prefix '{section[(meant.Length + 1)..]}' after the listener's name. Remove it.");
            }
            else
            {
                Warn(name, "there is no such listener.");
            }
        }
    }

    /// <summary>Rejects the placeholders of config providers in HOCON and environment variables, which are not resolved.</summary>
    public void RejectPlaceholders()
    {
        string[] starts = ["${env:", "${file:", "${dir:", "${directory:"];
        foreach (var (name, value) in values)
        {
            foreach (var item in value.List ?? value.Object?.Items.Values.ToList() ?? [value])
            {
                if (Array.Find(starts, start => item.Text?.Contains(start, StringComparison.Ordinal) == true) is { } found)
                {
                    Add(name, $"{found}...}} is not resolved here. Set the key in the properties file or with --set, as a plain value, "
                        + "or use HOCON's ${NAME} outside quotes.");
                }
            }
        }
    }

    public long Number(string name)
    {
        var key = SettingKeys.ByName[name];
        if (!values.TryGetValue(PathOf(name), out var value))
        {
            return Missing(name, key.Min == long.MinValue ? 0 : key.Min);
        }

        if (Whole(value, key.Kind) is { } number && number >= key.Min && number <= key.Max)
        {
            return number;
        }

        Add(name, value, $"expected {Describe(key)}, found {Found(value)}.");
        return Math.Max(key.Min, 0);
    }

    public int Int(string name) => (int)Number(name);

    /// <summary>A number; null for null.</summary>
    public long? OptionalNumber(string name) => !values.TryGetValue(PathOf(name), out var value) || value.IsNull ? null : Number(name);

    public bool Bool(string name)
    {
        if (!values.TryGetValue(PathOf(name), out var value))
        {
            return Missing(name, false);
        }

        if (value.Text?.ToLowerInvariant() is "true" or "on" or "yes")
        {
            return true;
        }

        if (value.Text?.ToLowerInvariant() is not ("false" or "off" or "no"))
        {
            Add(name, value, $"expected true or false, found {Found(value)}.");
        }

        return false;
    }

    /// <summary>Text; null for null and for nothing.</summary>
    public string? OptionalText(string name)
    {
        if (!values.TryGetValue(PathOf(name), out var value) || value.IsNull)
        {
            return null;
        }

        if (value.Text is { } text)
        {
            return text.Trim().Length == 0 ? null : text.Trim();
        }

        Add(name, value, $"expected a string, found {Found(value)}.");
        return null;
    }

    public string? OptionalPath(string name) => OptionalText(name) is { } path ? Path.GetFullPath(path) : null;

    public Secret? OptionalSecret(string name) => OptionalText(name) is { } text ? new Secret(text) : null;

    public HostPort? OptionalAddress(string name, string expected = "host:port")
    {
        var text = OptionalText(name);
        var address = text is null ? null : HostPort.TryParse(text);
        if (text is not null && address is null)
        {
            Add(name, $"expected {expected}, found \"{text}\".");
        }

        return address;
    }

    /// <summary>Returns the index of the value among the choices, ignoring case.</summary>
    public int Choice(string name, params string[] choices)
    {
        var text = OptionalText(name);
        var index = Array.FindIndex(choices, choice => choice.Equals(text, StringComparison.OrdinalIgnoreCase));
        if (index < 0)
        {
            Add(name, $"expected {string.Join(", ", choices[..^1])} or {choices[^1]}, found \"{text}\".");
        }

        return Math.Max(index, 0);
    }

    /// <summary>A list; a single text is one separated by commas.</summary>
    public IReadOnlyList<string> List(string name)
    {
        if (!values.TryGetValue(PathOf(name), out var value))
        {
            return Missing(name, (IReadOnlyList<string>)[]);
        }

        if (value.Text is { } text)
        {
            return SettingKeys.ByName[name].Separator is ',' ? ConfigDefinition.SplitList(text) : text.Split(SettingKeys.ByName[name].Separator, StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        }

        if (value.List is { } list && list.All(item => item.Text is not null))
        {
            return [.. list.Select(item => item.Text!.Trim())];
        }

        Add(name, value, $"expected a list of strings, found {Found(value)}.");
        return [];
    }

    /// <summary>Returns null if the setting is not an object.</summary>
    public HoconObject? OptionalObject(string name) => values.GetValueOrDefault(name)?.Object;

    /// <summary>The topic settings whose value is not Kafka's default, in Kafka's units.</summary>
    public Dictionary<string, string> TopicDefaults()
    {
        var defaults = new Dictionary<string, string>();
        foreach (var definition in TopicConfigs.All)
        {
            var name = $"{SettingKeys.TopicDefaults}.{definition.Name}";
            if (!values.TryGetValue(PathOf(name), out var value))
            {
                continue;
            }

            var text = TopicValue(definition, value);
            if ((definition with { Name = PropertyOf?.Invoke(value)?.Name ?? definition.Name }).Problem(text) is { } problem)
            {
                Add(name, value, problem + ".");
            }
            else if (text != definition.Default || OverridesClusterDefault(definition, value))
            {
                defaults.Add(definition.Name, text!);
                if (InertConfigs.TopicWarning(definition.Name, text, OptionalText("tiering.store") is { Length: > 0 }) is { } warning)
                {
                    Warn(name, warning);
                }
            }
        }

        return defaults;

        // An upgraded cluster and a queue have other defaults than reference.conf, so even the same value is a choice.
        static bool OverridesClusterDefault(ConfigDefinition definition, HoconValue value) =>
            definition.Name is TopicConfigNames.MessageTimestampAfterMaxMs or TopicConfigNames.FlushMode
            && value.Origin.Source != SettingsDocument.ReferenceName;
    }

    /// <summary>Records what is wrong with a key's value.</summary>
    public void Add(string name, string problem)
    {
        if (values.TryGetValue(PathOf(name), out var value))
        {
            Add(name, value, problem);
        }
        else
        {
            problems.Add($"{SettingKey.Root}.{name}: {problem}");
        }
    }

    /// <summary>Returns how messages name a key, with the place where it is set.</summary>
    public string LabelOf(string name) => Label(name, values[PathOf(name)]);

    /// <summary>The key that is read for a name: the listener's own where it is set.</summary>
    private string PathOf(string name) => listener is not null && ListenerKeys.PathOf(listener, name) is var own && values.ContainsKey(own) ? own : name;

    /// <summary>Tells the user something about a key, if it is the user's and not only in reference.conf.</summary>
    public void Warn(string name, string warning)
    {
        if (values.TryGetValue(PathOf(name), out var value) && value.Origin.Source != SettingsDocument.ReferenceName)
        {
            warnings.Add($"{Label(name, value)}: {warning}");
        }
    }

    private static string? TopicValue(ConfigDefinition definition, HoconValue value)
    {
        if (value.List is { } list)
        {
            return string.Join(',', list.Select(item => item.Text));
        }

        var text = value.Text;
        if (definition.Type is ConfigType.Int or ConfigType.Long)
        {
            var kind = definition.Name.EndsWith(".ms", StringComparison.Ordinal) ? SettingKind.Duration
                : definition.Name.EndsWith(".bytes", StringComparison.Ordinal) ? SettingKind.Size
                : SettingKind.Integer;
            return Whole(value, kind)?.ToString(CultureInfo.InvariantCulture) ?? text;
        }

        return definition.Type == ConfigType.Boolean ? text?.ToLowerInvariant() switch { "on" or "yes" => "true", "off" or "no" => "false", _ => text } : text;
    }

    internal static long? Whole(HoconValue value, SettingKind kind)
    {
        if (value.Text is not { } text)
        {
            return null;
        }

        if (long.TryParse(text, NumberStyles.AllowLeadingSign | NumberStyles.AllowLeadingWhite | NumberStyles.AllowTrailingWhite, CultureInfo.InvariantCulture, out var number))
        {
            return number;
        }

        return kind switch
        {
            SettingKind.Duration when HoconUnits.TryDuration(text, out var duration) => duration.Ticks / TimeSpan.TicksPerMillisecond,
            SettingKind.Size when HoconUnits.TryBytes(text, out var bytes) => bytes,
            _ => null,
        };
    }

    private static string Describe(SettingKey key)
    {
        var what = key.Kind switch
        {
            SettingKind.Duration => "a duration such as 500ms, 10s or 5 minutes",
            SettingKind.Size => "a size such as 512, 64 KiB or 10 MiB",
            _ => "a whole number",
        };
        var unit = key.Kind switch { SettingKind.Duration => " ms", SettingKind.Size => " bytes", _ => "" };
        return key.Max == long.MaxValue ? $"{what}, at least {key.Min}{unit}" : $"{what}, from {key.Min} to {key.Max}{unit}";
    }

    /// <summary>What a value is, for a problem with it.</summary>
    internal static string Found(HoconValue value) =>
        value.IsNull ? "null" : value.Object is not null ? "an object" : value.List is not null ? "a list" : $"\"{value.Text}\"";

    /// <summary>How a problem begins. What the command line or the environment says is one line, shown whole.</summary>
    internal static string Place(HoconValue value) =>
        value.Origin.Source is { } source && (source.StartsWith("--", StringComparison.Ordinal) || source.StartsWith("environment ", StringComparison.Ordinal))
            ? source + ": "
            : value.Origin + ": ";

    private T Missing<T>(string name, T value)
    {
        // A section of another type was reported already and hides all its keys.
        if (problems.Count == 0)
        {
            problems.Add($"{SettingKey.Root}.{name} is missing.");
        }

        return value;
    }

    private void Add(string name, HoconValue value, string problem) =>
        problems.Add($"{Label(name, value)}: {problem} {PropertyOf?.Invoke(value)?.Pitfall}".TrimEnd());

    private string Label(string name, HoconValue value) =>
        PropertyOf?.Invoke(value)?.Label ?? $"{Place(value)}{SettingKey.Root}.{PathOf(name)}";

    private void Collect(string path, HoconValue value)
    {
        if (SettingKeys.ByName.ContainsKey(path))
        {
            values.Add(path, value);
            return;
        }

        if (path == ListenerKeys.Section && value.Object is { } listeners)
        {
            foreach (var (name, child) in listeners.Items)
            {
                CollectOfListener(ListenerKeys.SectionOf(name), "", child);
            }

            return;
        }

        if (IsKnownSection(path) && value.Object is { } fields)
        {
            foreach (var (name, child) in fields.Items)
            {
                Collect(path.Length == 0 ? name : $"{path}.{name}", child);
            }

            return;
        }

        if (IsKnownSection(path))
        {
            problems.Add($"{Place(value)}{SettingKey.Root}.{path}: expected an object, found {Found(value)}.");
            return;
        }

        var nearest = problems.Count < OptionsLoader.MaxMessages ? Nearest(path) : null;
        problems.Add($"{Place(value)}unknown key '{SettingKey.Root}.{path}'" + (nearest is null ? "; see reference.conf for all keys." : $"; did you mean '{SettingKey.Root}.{nearest}'?"));
    }

    /// <param name="section">The listener's, which stands before all its keys.</param>
    private void CollectOfListener(string section, string path, HoconValue value)
    {
        if (SettingKeys.ByName.TryGetValue(path, out var key) && key.IsOfListeners)
        {
            values[$"{section}.{path}"] = value;
        }
        else if (value.Object is { } fields)
        {
            foreach (var (name, child) in fields.Items)
            {
                CollectOfListener(section, path.Length == 0 ? name : $"{path}.{name}", child);
            }
        }
        else
        {
            var nearest = NearestName.Find(path, SettingKeys.All.Where(known => known.IsOfListeners).Select(known => known.Name));
            problems.Add($"{Place(value)}unknown key '{SettingKey.Root}.{section}.{path}'" + (nearest is null
                ? "; only tls and sasl settings can be set per listener."
                : $"; did you mean '{SettingKey.Root}.{section}.{nearest}'?"));
        }
    }

    private static bool IsKnownSection(string path) =>
        path.Length == 0 || SettingKeys.All.Any(key => key.Name.Length > path.Length && key.Name[path.Length] == '.' && key.Name.StartsWith(path, StringComparison.Ordinal));

    private static string? Nearest(string path)
    {
        if (NearestName.Find(path, SettingKeys.All.Select(key => key.Name)) is { } whole)
        {
            return whole;
        }

        // A key in the wrong section, or a section misspelt: compare what stands last.
        var last = path[(path.LastIndexOf('.') + 1)..];
        var sections = SettingKeys.All.Where(key => key.Name.Contains('.')).Select(key => key.Name[..key.Name.IndexOf('.')]).Distinct();
        return SettingKeys.All.Select(key => key.Name).FirstOrDefault(name => name.EndsWith("." + last, StringComparison.Ordinal))
            ?? NearestName.Find(path, sections)
            ?? (NearestName.Find(last, SettingKeys.All.Select(key => key.Name[(key.Name.LastIndexOf('.') + 1)..])) is { } part
                ? SettingKeys.All.First(key => key.Name.EndsWith(part, StringComparison.Ordinal)).Name
                : null);
    }
}
