using ActorBroker.Connect.Plugins;

namespace ActorBroker.Connect.Runtime;

/// <summary>A plug-in with its part of a connector's settings.</summary>
/// <param name="Prefix">What was removed from the names of the settings.</param>
internal sealed record PluginSpec(
    PluginEntry Entry, string Prefix, IReadOnlyDictionary<string, string?> Settings, ConverterRole Role = default)
{
    /// <summary>Gives errors the full names of their settings, also in the message, which is often shown alone.</summary>
    public static IEnumerable<PluginSettingError> Qualify(string prefix, PluginSettingsException invalid) =>
        invalid.Errors.Select(error => Qualify(prefix, error));

    public static PluginSettingError Qualify(string prefix, PluginSettingError error) =>
        prefix.Length == 0 ? error : new(prefix + error.Setting, $"In {prefix.TrimEnd('.')}: {error.Message}");

    /// <exception cref="PluginSettingsException">A setting is missing, invalid or rejected.</exception>
    public T Create<T>(PluginContext context)
        where T : Plugin
    {
        try
        {
            return Entry.Create<T>(Settings, context with
            {
                Role = Role,
                OnSettingWarning = context.OnSettingWarning is { } warn ? warning => warn(Qualify(Prefix, warning)) : null,
            });
        }
        catch (PluginSettingsException invalid)
        {
            throw new PluginSettingsException([.. Qualify(Prefix, invalid)]);
        }
    }
}
