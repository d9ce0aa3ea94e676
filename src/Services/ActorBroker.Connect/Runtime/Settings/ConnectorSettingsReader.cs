using ActorBroker.Connect.Plugins;

namespace ActorBroker.Connect.Runtime;

/// <summary>A setting under its full name, for validation responses.</summary>
internal sealed record DescribedSetting(string Name, string? Group, OptionDefinition Definition)
{
    public string TypeName { get; init; } = Definition.TypeName;

    public string? Default { get; init; } = Definition.Default;
}

/// <summary>The result of a validation. An error may name a setting that has no description.</summary>
internal sealed record ConnectorCheck(
    PluginEntry Plugin, IReadOnlyList<DescribedSetting> Settings, IReadOnlyList<PluginSettingError> Errors)
{
    /// <summary>Gets the settings that are accepted, but have no effect or a surprising one.</summary>
    public IReadOnlyList<PluginSettingError> Warnings { get; init; } = [];
}

/// <summary>Distributes a connector's settings to their owners, and collects all descriptions, errors and warnings.</summary>
internal sealed class ConnectorSettingsReader(IReadOnlyDictionary<string, string?> settings)
{
    private readonly Dictionary<string, string?> remaining = settings.Where(static entry => entry.Value is not null).ToDictionary();

    public List<DescribedSetting> Described { get; } = [];

    public List<PluginSettingError> Errors { get; } = [];

    public List<PluginSettingError> Warnings { get; } = [];

    /// <summary>Returns the settings that have a prefix, without the prefix.</summary>
    public static Dictionary<string, T> Under<T>(IReadOnlyDictionary<string, T> settings, string prefix) => settings
        .Where(entry => entry.Key.StartsWith(prefix, StringComparison.Ordinal))
        .ToDictionary(entry => entry.Key[prefix.Length..], static entry => entry.Value);

    public bool Has(string prefix) => Under(remaining, prefix).Count > 0;

    public void Reject(string setting, string message) => Errors.Add(new(setting, message));

    public void Ignore(string setting, string reason) => Warnings.Add(new(setting, $"The setting {setting} is ignored. {reason}"));

    /// <summary>Rejects unknown names that look like an essential setting of the worker, if that is not set.</summary>
    public void RejectMisspelled(string prefix, IEnumerable<string> names, string[] essential)
    {
        foreach (var name in names)
        {
            if (SettingNames.FindSimilar(name, essential) is { } similar && settings.GetValueOrDefault(prefix + similar) is null)
            {
                Reject(prefix + name, $"The setting {prefix}{name} is not supported. Did you mean {prefix}{similar}?");
            }
        }
    }

    /// <summary>Removes and returns the settings under a prefix.</summary>
    public Dictionary<string, string?> Take(string prefix, Func<string, bool>? isWanted = null)
    {
        var taken = Under(remaining, prefix).Where(entry => isWanted?.Invoke(entry.Key) ?? true).ToDictionary();
        foreach (var name in taken.Keys)
        {
            remaining.Remove(prefix + name);
        }

        return taken;
    }

    /// <summary>Binds the settings of an options class. An invalid setting keeps its default, so that validation can go on.</summary>
    public T Bind<T>(string prefix = "", string? group = null)
        where T : class
    {
        var definition = OptionsDefinition.Of(typeof(T));
        Describe(definition, prefix, group);
        var given = Take(prefix, name => definition.Find(name) is not null);
        if (Try(prefix, () => (T)definition.Bind(given)) is { } options)
        {
            return options;
        }

        foreach (var setting in definition.Settings.Where(setting => Errors.Exists(error => error.Setting == prefix + setting.Name)))
        {
            given[setting.Name] = setting.IsRequired ? "" : null;
        }

        return (T)definition.Bind(given);
    }

    public void Describe(OptionsDefinition definition, string prefix, string? group) => Described.AddRange(definition.Settings
        .Where(static setting => !setting.IsPrefix)
        .Select(setting => new DescribedSetting(prefix + setting.Name, group ?? setting.Attribute.Group, setting)));

    /// <summary>Changes the description of a setting whose type or default depends on the worker.</summary>
    public void Amend(string name, string typeName, string? defaultValue)
    {
        var index = Described.FindIndex(setting => setting.Name == name);
        Described[index] = Described[index] with { TypeName = typeName, Default = defaultValue };
    }

    /// <summary>Returns a function's result, or null after recording its errors under a prefix.</summary>
    public T? Try<T>(string prefix, Func<T> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (PluginSettingsException invalid)
        {
            Errors.AddRange(PluginSpec.Qualify(prefix, invalid));
            return null;
        }
    }
}
